//! The answer that the desk shows for a voter: a large headline saying what to do, with the reason below it.

use crate::context::{UnitContext, format_time_of_day};
use tamga_ledger::verdict::Refusal;
use tamga_words::{Language, say};

/// The instruction that the identification desk shows to the clerk for one voter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DeskAnswer {
    /// The voter has just been admitted. Give them the ballot for the specified constituency.
    Ballot {
        /// The constituency whose ballot the voter gets.
        constituency: u32,
        /// Whether the voter is registered in another constituency.
        remote: bool,
    },
    /// The voter was admitted earlier at this desk, but has not received the ballot yet.
    StillDue {
        /// When the voter was admitted, in Unix milliseconds.
        at_ms: u64,
        /// The constituency whose ballot the voter gets.
        constituency: u32,
    },
    /// The desk has already said to give this voter a ballot, and has not learnt whether they got it. Give them one
    /// only if they have not signed the paper list.
    MayHaveBallot {
        /// When the voter was admitted, in Unix milliseconds.
        at_ms: u64,
        /// The constituency whose ballot the voter gets.
        constituency: u32,
    },
    /// The voter was admitted earlier at this desk, and has already received the ballot.
    HadBallot {
        /// When the voter was admitted, in Unix milliseconds.
        at_ms: u64,
    },
    /// The voter was admitted earlier at another station.
    Elsewhere,
    /// The voter was admitted earlier in this unit, on the machine that this one replaced. Only the paper list shows
    /// whether the voter received the ballot.
    SeePaperList {
        /// The constituency whose ballot the voter should receive, unless they have already signed the paper voter
        /// list.
        constituency: u32,
    },
    /// The voter is on the roll of another station in this constituency.
    OtherStation {
        /// The station's number.
        station: u32,
        /// That station's code, or its number if it has none.
        code: String,
        /// The station's title.
        title: String,
    },
    /// The voter belongs to the desk with this number, in the same room.
    OtherDesk(u32),
    /// The polls were opened on another computer, and this one has not been told how many desks are in use.
    DesksUnknown,
    /// A document's machine-readable lines are incomplete, or a check digit is wrong.
    Misread,
    /// A document's machine-readable lines have no personal number where the desk's settings expect it.
    NoNumberInDocument,
    /// The voter is not on any roll.
    NotListed,
    /// The input is not a personal number.
    NotANumber,
    /// The unit has not opened, or voting is suspended.
    NotOpen,
    /// The unit has closed.
    Closed,
    /// The registry or all nodes are unreachable. Nothing was submitted for this voter.
    NoLine,
    /// The identification was sent, but its verdict is not known yet.
    NoAnswer,
    /// This device has asked the registry about too many voters in the last minute. Nothing was submitted.
    RateLimited {
        /// How long to wait before trying again, in seconds.
        wait_s: u64,
    },
    /// The station is offline and has no offline voter list.
    NoPack,
    /// The station is offline, so it can only identify its own voters.
    OnlyOwn,
    /// The unit has used up its offline allowance, and its members have not signed to continue.
    OfflineLimit(u32),
    /// The ledger rejected the identification.
    Refused(Refusal),
    /// Every node refused the submission, so it never entered the ledger. Holds the error message.
    NotTaken(String),
    /// The device's disk has failed or is full. Holds the error message.
    Disk(String),
    /// Another computer has taken over from this one.
    Replaced,
    /// A correction has replaced the ledger, so a ballot would not count.
    Corrected,
}

impl DeskAnswer {
    /// Returns whether the voter should be given a ballot now.
    #[must_use]
    pub const fn is_ballot(&self) -> bool {
        matches!(self, Self::Ballot { .. } | Self::StillDue { .. })
    }

    /// Returns the answer that applies once the clerk has stated that the voter has no ballot.
    pub(crate) fn without_doubt(&self) -> Self {
        match *self {
            Self::MayHaveBallot { at_ms, constituency } => Self::StillDue { at_ms, constituency },
            _ => self.clone(),
        }
    }

    /// Returns a machine-readable name for the answer.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Ballot { .. } => "ballot",
            Self::StillDue { .. } => "still-due",
            Self::HadBallot { .. } => "had-ballot",
            Self::Elsewhere => "elsewhere",
            Self::SeePaperList { .. } | Self::MayHaveBallot { .. } => "see-paper-list",
            Self::OtherStation { .. } => "other-station",
            Self::NotListed => "not-listed",
            Self::OtherDesk(_) => "other-desk",
            Self::NotANumber | Self::Misread | Self::NoNumberInDocument => "not-a-number",
            Self::NotOpen | Self::Closed | Self::DesksUnknown | Self::Replaced | Self::Corrected => "not-open",
            // Devices already know that they must retry after this answer.
            Self::NoLine | Self::RateLimited { .. } => "no-line",
            Self::NoAnswer => "no-answer",
            Self::NoPack => "no-pack",
            Self::OnlyOwn => "only-own",
            Self::OfflineLimit(_) => "offline-limit",
            Self::Refused(_) => "refused",
            Self::NotTaken(_) => "not-taken",
            Self::Disk(_) => "disk",
        }
    }

    /// Returns the constituency whose ballot the clerk should give the voter, either now or after checking the paper
    /// voter list.
    #[must_use]
    pub const fn constituency(&self) -> Option<u32> {
        match self {
            Self::Ballot { constituency, .. }
            | Self::StillDue { constituency, .. }
            | Self::MayHaveBallot { constituency, .. }
            | Self::SeePaperList { constituency } => Some(*constituency),
            _ => None,
        }
    }

    /// Returns the headline, which is shown in large type.
    #[must_use]
    pub fn headline(&self, language: Language) -> String {
        match self {
            Self::Ballot { constituency, .. } | Self::StillDue { constituency, .. } => {
                say!(language, "Ballot of constituency {constituency}", constituency)
            }
            Self::HadBallot { .. } | Self::Elsewhere => language.say("No ballot: already admitted").to_owned(),
            Self::MayHaveBallot { .. } => language.say("Does this voter already have a ballot?").to_owned(),
            Self::SeePaperList { .. } => language.say("Check the paper list for the voter's signature").to_owned(),
            Self::OtherStation { code, .. } => say!(language, "Registered at station {station}", station = code),
            Self::OtherDesk(desk) => say!(language, "Send the voter to desk {desk}", desk),
            Self::DesksUnknown => language.say("The number of desks is not known").to_owned(),
            Self::Replaced => language.say("Another computer has taken over").to_owned(),
            Self::Corrected => language.say("The election has been corrected").to_owned(),
            Self::Misread => language.say("The document was misread").to_owned(),
            Self::NoNumberInDocument => language.say("No personal number was found").to_owned(),
            Self::NotListed => language.say("Not on any voter roll").to_owned(),
            Self::NotANumber => language.say("A personal number has 14 digits").to_owned(),
            Self::NotOpen => language.say("The polls are not open").to_owned(),
            Self::Closed => language.say("The polls are closed").to_owned(),
            Self::NoLine | Self::NoAnswer => language.say("No connection: no ballot yet").to_owned(),
            Self::RateLimited { .. } => language.say("The registry asks to wait: no ballot yet").to_owned(),
            Self::NoPack | Self::OnlyOwn | Self::OfflineLimit(_) => language.say("Not possible offline").to_owned(),
            Self::Refused(_) | Self::NotTaken(_) => language.say("No ballot: not admitted").to_owned(),
            Self::Disk(_) => language.say("Stop: this device cannot save data").to_owned(),
        }
    }

    /// Returns the answer's headline and explanation, adapted to the desk's election. The constituency number is
    /// omitted if the election has only one constituency.
    pub(crate) fn text_for_desk(&self, context: &UnitContext, language: Language) -> [String; 2] {
        let has_one_ballot = context.definition().constituencies().len() == 1;
        let headline = match self.is_ballot() && has_one_ballot {
            true => language.say("Give a ballot").to_owned(),
            false => self.headline(language),
        };
        let reason = match self {
            Self::Ballot { .. } if context.lacks_earlier_day() => {
                language.say("Give no ballot if the voter has already signed the paper list.").to_owned()
            }
            Self::Ballot { remote: true, .. } if context.serves_everybody() || has_one_ballot => {
                language.say("Admitted. On another station's roll.").to_owned()
            }
            _ => self.reason(language),
        };
        [headline, reason]
    }

    /// Returns the explanation shown below the headline.
    #[must_use]
    pub fn reason(&self, language: Language) -> String {
        match self {
            Self::Ballot { remote: false, .. } => language.say("Admitted. On this station's roll.").to_owned(),
            Self::Ballot { remote: true, .. } => {
                language.say("Admitted. Registered in another constituency.").to_owned()
            }
            Self::StillDue { at_ms, .. } => {
                say!(
                    language,
                    "The voter was here at {time} and has not received a ballot yet.",
                    time = format_time_of_day(*at_ms)
                )
            }
            Self::MayHaveBallot { at_ms, .. } => say!(
                language,
                "The voter was admitted at {time}, and may have received a ballot. Check the paper list for their \
                 signature.",
                time = format_time_of_day(*at_ms)
            ),
            Self::HadBallot { at_ms } => {
                say!(language, "The voter was here at {time} and received a ballot.", time = format_time_of_day(*at_ms))
            }
            Self::Elsewhere => language.say("Already admitted at another desk or station.").to_owned(),
            Self::SeePaperList { constituency } => {
                say!(
                    language,
                    "Admitted here, on the computer that failed. If the voter has not signed the paper list, they \
                     sign it and receive the ballot for constituency {constituency}.",
                    constituency
                )
            }
            Self::OtherStation { title, .. } => say!(language, "Send the voter to that station: {title}", title),
            Self::NotListed => language
                .say(
                    "Check the number against the voter's document. If it is correct, ask the commission about the \
                     roll.",
                )
                .to_owned(),
            Self::OtherDesk(_) => {
                language.say("The desks share the list by the last digit of the personal number.").to_owned()
            }
            Self::DesksUnknown => language.say("Enter it on the “Desks” page.").to_owned(),
            Self::Replaced => language.say("Send the voter to that computer.").to_owned(),
            Self::Corrected => language.say("This ballot no longer counts. Do not hand it out.").to_owned(),
            Self::Misread => language.say("Scan it again, or type the number.").to_owned(),
            Self::NoNumberInDocument => language
                .say("Type the number. If this happens with every card, check the reader's settings.")
                .to_owned(),
            Self::NotANumber => language.say("Type it again, or scan the document.").to_owned(),
            Self::NotOpen => language.say("Commission members open the polls on the “Election day” page.").to_owned(),
            Self::Closed => language.say("Voting here has ended.").to_owned(),
            Self::NoLine => language
                .say(
                    "Try again. If the connection stays down, commission members can switch to offline work on the \
                     “Election day” page.",
                )
                .to_owned(),
            Self::NoAnswer => language
                .say(
                    "The request has been saved. Type the same number again in a minute. If the connection stays \
                     down, commission members can switch to offline work on the “Election day” page.",
                )
                .to_owned(),
            Self::RateLimited { wait_s } => say!(
                language,
                "This desk has looked up too many voters in the last minute. Wait {seconds} s, and type the same \
                 number again.",
                seconds = wait_s
            ),
            Self::NoPack => language.say("This device has no offline voter list for the station.").to_owned(),
            Self::OnlyOwn => language
                .say("Not on this station's roll. Ask the voter to wait until the connection is restored.")
                .to_owned(),
            Self::OfflineLimit(limit) => {
                say!(
                    language,
                    "The offline allowance ({limit}) is used up. Commission members can sign to continue on the \
                     “Election day” page. Then type the same number again.",
                    limit
                )
            }
            Self::Refused(refusal) => language.say(refusal.text()).to_owned(),
            Self::NotTaken(text) | Self::Disk(text) => language.translate_error(text),
        }
    }
}
