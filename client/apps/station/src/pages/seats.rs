//! Tells members how many seats their station has, and warns if its keys do not fit them.

use maud::{Html, html};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Election;
use tamga_words::{Language, say};

/// The number of a station's appointed seats, and of the signatures that its protocol needs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct StationSeats {
    seats: usize,
    quorum: usize,
}

impl StationSeats {
    pub(crate) fn new(election: &Election, definition: &Definition, station: u32) -> Self {
        Self {
            seats: definition.limits_of(election, station).seats as usize,
            quorum: definition.protocol_quorum(election, station) as usize,
        }
    }

    pub(crate) fn render(self, language: Language) -> Html {
        let Self { seats, quorum } = self;
        let text = say!(
            language,
            "Seats on this station's commission: {seats}. Signatures needed for the protocol: {quorum}.",
            seats,
            quorum
        );
        html! { p #seats { (text) } }
    }

    /// Renders a warning if `keys` members are too few to sign a protocol, or more than the station has seats.
    pub(crate) fn render_warning(self, keys: usize, language: Language) -> Html {
        let Self { seats, quorum } = self;
        html! {
            @if keys < quorum {
                p.waits #too-few-keys {
                    (say!(
                        language,
                        "Too few members have a key to sign the protocol: {keys} of the {quorum} needed. The others \
                         must get their keys before the count.",
                        keys,
                        quorum
                    ))
                }
            } @else if keys > seats {
                p.waits #too-many-keys {
                    (language.say("More members have a key than the station has seats, so some signatures do not \
                         count towards the majority. Tell the commission."))
                }
            }
        }
    }
}
