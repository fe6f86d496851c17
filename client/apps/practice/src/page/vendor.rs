//! The vendor's section: how their terminal reaches its station.

use super::View;
use crate::roles::Role;
use crate::vendor::VendorAccess;
use maud::{Html, html};

pub(super) fn render(view: &View) -> Html {
    let round = view.round.as_deref().filter(|_| view.progress.taken.contains(&Role::Vendor));
    html! {
        div #vendor data-live {
            @if let Some(access) = round.map(VendorAccess::new) {
                div.now {
                    p.headline { (Role::Vendor.description(view.progress.kind, view.language)) }
                    pre lang="en" { (access.format_variables()) }
                    p { (access.describe_voters(view.language)) }
                }
            }
        }
    }
}
