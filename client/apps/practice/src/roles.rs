//! The roles that a person can take, and the trouble that they can cause.
//!
//! To add a role, add a variant to [`Role`] and [`Role::ALL`]; the compiler asks for its card. If it has pages of its
//! own, add a [`Place`], which `Round::visit` opens. If the day must wait for it, give it a step in `steps`.

use crate::elections::ElectionKind;
use crate::people::{CENTRE, DISTRICT, OBSERVERS};
use serde::{Deserialize, Serialize};
use tamga_words::Language;

/// A program's pages, to which the practice election links.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Place {
    Site,
    Station,
    /// The console of this party.
    Console(&'static str),
    Holder,
    AuditBoard,
    CourtReport,
    /// The personal link of somebody who has this role in the observers' inbox.
    Inbox(tamga_inbox::Role),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Role {
    Voter,
    Station,
    District,
    Centre,
    Observers,
    Volunteer,
    Holder,
    AuditBoard,
    Court,
    Vendor,
}

/// A role as the page presents it.
pub(crate) struct RoleCard {
    /// The role's name in addresses.
    pub(crate) id: &'static str,
    pub(crate) title: &'static str,
    /// The pages on which the role is played, and the path of the first one.
    pub(crate) start: (Place, &'static str),
}

impl Role {
    pub(crate) const ALL: [Self; 10] = [
        Self::Voter,
        Self::Station,
        Self::District,
        Self::Centre,
        Self::Observers,
        Self::Volunteer,
        Self::Holder,
        Self::AuditBoard,
        Self::Court,
        Self::Vendor,
    ];

    pub(crate) fn from_id(id: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.card(Language::En).id == id)
    }

    pub(crate) const fn card(self, language: Language) -> RoleCard {
        let (id, start) = match self {
            Self::Voter => ("voter", (Place::Site, "/")),
            Self::Station => ("station", (Place::Station, "")),
            Self::District => ("district", (Place::Console(DISTRICT), "")),
            Self::Centre => ("centre", (Place::Console(CENTRE), "/overview")),
            Self::Observers => ("observers", (Place::Console(OBSERVERS), "")),
            Self::Volunteer => ("volunteer", (Place::Inbox(tamga_inbox::Role::Volunteer), "")),
            Self::Holder => ("holder", (Place::Holder, "")),
            Self::AuditBoard => ("audit-board", (Place::AuditBoard, "")),
            Self::Court => ("court", (Place::CourtReport, "")),
            Self::Vendor => ("vendor", (Place::Site, "/stations/1002")),
        };
        RoleCard { id, title: self.title(language), start }
    }

    const fn title(self, language: Language) -> &'static str {
        match self {
            Self::Voter => language.say_as("role", "Voter"),
            Self::Station => language.say_as("role", "Polling station"),
            Self::District => language.say_as("role", "District commission"),
            Self::Centre => language.say_as("role", "Central commission"),
            Self::Observers => language.say_as("role", "Observer organisation"),
            Self::Volunteer => language.say_as("role", "Volunteer"),
            Self::Holder => language.say_as("role", "Holder"),
            Self::AuditBoard => language.say_as("role", "Audit board"),
            Self::Court => language.say_as("role", "Court"),
            Self::Vendor => language.say_as("role", "Equipment vendor"),
        }
    }

    pub(crate) const fn description(self, kind: ElectionKind, language: Language) -> &'static str {
        match self {
            Self::Voter => language.say("Follow the turnout and the results, and find your station's protocol."),
            Self::Station => language.say("Open station 1001, admit voters, count the ballots and sign the protocol."),
            Self::District => language.say("Watch two stations, decide complaints and sign the summary table."),
            Self::Centre => {
                language.say("Watch the whole country, order recounts, and seal the voting and the results.")
            }
            Self::Observers => language.say("File a complaint, check the result and add the second signature to it."),
            Self::Volunteer => {
                language.say("Send the observers a picture of a protocol, and find it on the public site.")
            }
            Self::Holder => match kind {
                ElectionKind::President => {
                    language.say("Open the sum of three villages whose own counts are too small to publish.")
                }
                ElectionKind::Parliament => {
                    language.say("Open each constituency's total of remote ballots, and watch a seat change hands.")
                }
            },
            Self::AuditBoard => {
                language.say("Count a station's paper ballots again, and see whether its protocol is true.")
            }
            Self::Court => language.say("Read the verified report on everything that station 1002 has recorded."),
            Self::Vendor => language.say("Connect your own terminal or scanner to station 1002."),
        }
    }

    /// Returns the role that signs in a party's console, if a person can take it.
    pub(crate) fn at_console(party: &'static str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.card(Language::En).start.0 == Place::Console(party))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Trouble {
    Connection,
    Node,
    Protocol,
}

/// A page on which the effect of a trouble can be seen.
pub(crate) struct Sight {
    pub(crate) title: &'static str,
    pub(crate) place: Place,
    pub(crate) path: &'static str,
}

/// A kind of trouble as the page presents it.
pub(crate) struct TroubleCard {
    pub(crate) id: &'static str,
    pub(crate) title: &'static str,
    pub(crate) description: &'static str,
    /// The label of the button that ends the trouble.
    pub(crate) undo: &'static str,
    pub(crate) effect: &'static str,
    pub(crate) sights: Vec<Sight>,
}

impl Trouble {
    pub(crate) const ALL: [Self; 3] = [Self::Connection, Self::Node, Self::Protocol];

    pub(crate) fn from_id(id: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|trouble| trouble.card(Language::En).id == id)
    }

    pub(crate) fn card(self, language: Language) -> TroubleCard {
        let sight = |title, place, path| Sight { title, place, path };
        match self {
            Self::Connection => TroubleCard {
                id: "connection",
                title: language.say("Cut the connection"),
                description: language.say("Station 1001 loses its connection to the nodes and the registry."),
                undo: language.say("Restore the connection"),
                effect: language.say(
                    "The station works offline and keeps its records. Its public turnout stands still until the \
                     connection is back.",
                ),
                sights: vec![
                    sight(language.say("The station's own pages"), Place::Station, ""),
                    sight(language.say("Station 1001 on the public site"), Place::Site, "/stations/1001"),
                ],
            },
            Self::Node => TroubleCard {
                id: "node",
                title: language.say("Stop a node"),
                description: language.say("The bar association switches off its node, one of four."),
                undo: language.say("Start the node again"),
                effect: language.say(
                    "The election continues, because three organisations are enough. New records carry only their \
                     signatures.",
                ),
                sights: vec![
                    sight(language.say("The central commission's overview"), Place::Console(CENTRE), "/overview"),
                    sight(language.say("Who signs the ledger, on the public site"), Place::Site, "/how"),
                ],
            },
            Self::Protocol => TroubleCard {
                id: "protocol",
                title: language.say("Falsify a protocol"),
                description: language.say("At the count, station 1002 moves three votes to another candidate."),
                undo: language.say("Count honestly"),
                effect: language.say(
                    "After the count, the protocol differs from the scanner and from the paper ballots. As the central \
                     commission, you can order a recount before you seal the results.",
                ),
                sights: vec![
                    sight(language.say("Station 1002 on the public site"), Place::Site, "/stations/1002"),
                    sight(language.say("The list of irregularities"), Place::Site, "/irregularities"),
                    sight(language.say("The paper audit's findings"), Place::Site, "/paper-audit"),
                ],
            },
        }
    }
}
