//! The sheet that each station receives. It has everything that is typed in order to enrol, and no phone numbers.

use super::Appointee;
use maud::{DOCTYPE, Html, html};
use serde::{Deserialize, Serialize};
use tamga_keys::grouped;
use tamga_labels::names::station_title;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{StationKind, Title};
use tamga_web::language_code;
use tamga_words::{Language, say};

/// The styles for `render_sheets`.
pub(crate) const SHEET_CSS: &str = include_str!("sheets.css");

/// One station's enrolment sheet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sheet {
    /// The station's number.
    pub station: u32,
    /// The station's code, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub station_code: Option<String>,
    /// The station's name in the definition.
    pub title: String,
    /// The election's title.
    pub election: Title,
    /// The election's genesis digest.
    pub genesis: ElectionId,
    /// The service's `HOST:PORT`.
    pub address: String,
    /// The station's one-time code.
    pub code: String,
    /// The appointed members, in the order in which they create their keys.
    pub members: Vec<Appointee>,
}

/// Renders the enrolment sheets so that each one prints on a separate page.
#[must_use]
pub(crate) fn render_sheets(sheets: &[Sheet], language: Language) -> Html {
    html! { @for sheet in sheets { (render_sheet(sheet, language)) } }
}

/// Renders the enrolment sheets as a self-contained web page.
#[must_use]
pub fn render_sheets_page(sheets: &[Sheet], language: Language) -> String {
    let title = language.say("Enrolment sheets");
    let page = html! {
        (DOCTYPE)
        html lang=(language_code(language)) {
            head {
                meta charset="utf-8";
                title { (title) }
                style { (Html::from_already_escaped_const(SHEET_CSS)) }
            }
            body { main { h1.sheets-title { (title) } (render_sheets(sheets, language)) } }
        }
    };
    page.into_string()
}

fn render_sheet(sheet: &Sheet, language: Language) -> Html {
    let Sheet { station: number, station_code, title, election, genesis, address, code, members } = sheet;
    let station = station_code.clone().unwrap_or_else(|| number.to_string());
    // A computer has no definition before it enrols, so it needs the number in records. The one-time code checks it.
    let is_own_number = station == number.to_string();
    let number_label = if is_own_number { language.say("Station number") } else { language.say("Sheet number") };
    html! {
        section.sheet.enrolment-sheet data-station=(number) {
            h2 { (say!(language, "Enrolment sheet of station {station}", station)) }
            p { (station_title(title, StationKind::Ordinary.code(), language)) br; (language.select(&election.ky, &election.ru, &election.en)) }
            dl {
                dt { (language.say("Service address")) }
                dd.sheet-address { (address) }
                dt { (number_label) }
                dd { (number) }
                dt { (language.say("One-time code")) }
                dd.sheet-code { (code) }
                dt { (language.say("Genesis digest")) }
                dd.sheet-digest { (grouped(&genesis.to_string())) }
            }
            ol {
                li { (language.say("Gather the members at the station's computer, and start Tamga (tamga station).")) }
                li { (language.say("Type the address, the station number and the code. Compare the genesis digest.")) }
                li { (language.say("Each member chooses their own passphrase.")) }
                li { (language.say("Print the key form, sign it, and deliver it to your territorial commission.")) }
            }
            p { (language.say("Keep this sheet safe. If it is lost, ask the commission for a new code.")) }
            table {
                tr { th scope="col" { (language.say("Full name")) } th scope="col" { (language.say("Role")) } }
                @for member in members { tr { td { (member.name) } td { (member.role.title(language)) } } }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sheet_names_a_station_by_its_code_and_never_calls_another_number_the_stations() {
        let render = |station_code: Option<&str>| {
            let sheet = Sheet {
                station: 7,
                station_code: station_code.map(str::to_owned),
                title: String::new(),
                election: tamga_test_election::title("test"),
                genesis: ElectionId([0; 32]),
                address: String::new(),
                code: String::new(),
                members: Vec::new(),
            };
            render_sheet(&sheet, Language::En).into_string()
        };
        let coded = render(Some("North/4"));
        assert!(coded.contains("of station North/4<") && coded.contains("<dt>Sheet number</dt><dd>7<"), "{coded}");
        let plain = render(None);
        assert!(plain.contains("of station 7<") && plain.contains("<dt>Station number</dt><dd>7<"), "{plain}");
    }
}
