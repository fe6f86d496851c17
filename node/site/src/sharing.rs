//! The "Share this page" section.
//!
//! Figures are only ever quoted together with a link to a saved snapshot that has exactly those figures. The current
//! page changes, so its link comes without figures.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_words::say;

use super::{Scene, check, files};

/// Renders the "Share this page" section for the page at `path`. `about` summarises the page's figures.
pub(super) fn section(scene: &Scene, path: &str, title: &str, about: &str) -> Html {
    let lang = scene.lang;
    let current = ["/", lang.code(), "/", path].concat();
    let snapshot = |size: u64| format!("{current}{}at={size}", if path.contains('?') { '&' } else { '?' });
    let size = scene.published.checkpoint.size.get();
    let kept = scene.site.moments.at_or_newest(size).filter(|_| files::has_past(&scene.site, path));
    let is_kept = kept.is_some_and(|(kept_size, _)| kept_size == size);
    html! {
        details.share-text open[scene.at.is_some()] {
            summary { (scene.say("Share this page")) }
            div #share {
                @if is_kept {
                    p { (scene.say("These figures, with a link that will keep showing them:")) }
                    p.quote {
                        (super::parallel::label(&scene.site, lang, title)) ". " (about) " " (lang.title(&scene.site.core.trust().election().title)) ", "
                        (scene.quoted_time(scene.published.sequenced_ms)) ". "
                        a href=(snapshot(size)) { (public_address(scene, &snapshot(size))) }
                    }
                } @else if let Some((newest_size, newest_ms)) = kept {
                    @let time = scene.clock_text(newest_ms);
                    p {
                        a href=(format!("{}#share", snapshot(newest_size))) {
                            (say!(
                                scene,
                                "Quote the figures as of {time}, with a link that will keep showing them",
                                time
                            ))
                        }
                    }
                }
                p { (scene.say("A link that always shows the latest figures:")) }
                p.quote { (public_address(scene, &current)) }
            }
        }
    }
}

/// Returns the absolute URL of a page. On a mirror, the query string is converted to a folder name, so that the link
/// works without JavaScript.
fn public_address(scene: &Scene, address: &str) -> String {
    let own = check::own_address(scene);
    if scene.site.is_mirror && address.contains('?') {
        format!("{own}/{}", files::file_of(address).trim_end_matches("/index.html"))
    } else {
        format!("{own}{address}")
    }
}
