//! The form in which people type a paper protocol: at a station, in the commission's console and in an observers'
//! inbox. `tamga_author::paper_protocol` has the fields, and builds records from their figures.
//!
//! | module | purpose |
//! |---|---|
//! | `ballot_checks` | compares the counted ballots with those handed out |
//! | `pile` | parses the ballots of another constituency |
//! | `checks` | the findings about typed figures |
//! | `render` | the inputs, and tables of typed figures |

mod ballot_checks;
mod checks;
mod pile;
mod render;

pub use ballot_checks::{BallotRemark, HandedOut, KnownBallots, describe_uncounted_voters};
pub use checks::{Finding, Severity};
pub use render::{Prefill, render_table};

use tamga_author::paper_protocol::{Field, Figures, Sheet};
use tamga_labels::names::candidate_name;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Constituency, FormLine, Protocol};
use tamga_web::FormData;
use tamga_words::{Language, say};

/// The styles that a page with the form must load.
pub const STYLESHEET: &str = include_str!("form.css");

/// The names under which a program receives figures. Scripts post them, so each program keeps its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FieldNames {
    /// `f0-LINE` and `fCONSTITUENCY-POSITION`.
    Station,
    /// `line-LINE` and `votes-CONSTITUENCY-POSITION`.
    Console,
    /// `fINDEX`, counted through the lines and then the station's own ballot.
    Inbox,
}

/// A section of the paper form: its lines, or one constituency's votes.
#[derive(Debug)]
pub struct FieldGroup {
    /// The constituency whose votes these are, or 0 for the lines of the form.
    pub constituency: u32,
    /// Whether these are remote ballots, which are typed as a pile.
    pub is_remote: bool,
    /// The section's heading.
    pub title: String,
    /// The fields, with their labels.
    pub fields: Vec<(Field, String)>,
}

/// One unit's protocol as a web form.
pub struct ProtocolForm<'a> {
    definition: &'a Definition,
    sheet: Sheet<'a>,
    names: FieldNames,
    /// `None` for a copy of a protocol, which leaves out the remote votes.
    known: Option<KnownBallots>,
    language: Language,
}

impl<'a> ProtocolForm<'a> {
    /// Creates a form that checks the control relations.
    #[must_use]
    pub const fn new(definition: &'a Definition, sheet: Sheet<'a>, names: FieldNames, language: Language) -> Self {
        Self { definition, sheet, names, known: None, language }
    }

    /// Creates a form with one pile for each hidden cell of `protocol` that has ballots, which may include the unit's
    /// own. Returns `None` if the definition lacks the protocol's form or one of those constituencies.
    #[must_use]
    pub fn from_hidden_cells(
        definition: &'a Definition,
        protocol: &Protocol,
        names: FieldNames,
        language: Language,
    ) -> Option<Self> {
        let form = definition.form(&protocol.form, protocol.form_version)?;
        let cells = protocol.cells.iter().filter(|cell| cell.papers > 0);
        let others = cells.map(|cell| definition.constituency(cell.constituency)).collect::<Option<_>>()?;
        Some(Self::new(definition, Sheet { form, own: None, others }, names, language))
    }

    /// Also checks that the figures account for all the unit's ballots.
    #[must_use]
    pub fn with_known_ballots(self, known: KnownBallots) -> Self {
        Self { known: Some(known), ..self }
    }

    /// Returns the protocol's layout.
    #[must_use]
    pub const fn sheet(&self) -> &Sheet<'a> {
        &self.sheet
    }

    /// Returns the name of a single figure's input.
    #[must_use]
    pub fn field_name(&self, Field { constituency, place }: Field) -> String {
        match (self.names, constituency) {
            (FieldNames::Station, _) => format!("f{constituency}-{place}"),
            (FieldNames::Console, 0) => format!("line-{place}"),
            (FieldNames::Console, _) => format!("votes-{constituency}-{place}"),
            (FieldNames::Inbox, 0) => format!("f{place}"),
            (FieldNames::Inbox, _) => format!("f{}", self.sheet.form.lines.len() + place as usize),
        }
    }

    /// Returns the name under which a figure is rejected so that it is typed again: its own, or its whole pile's.
    #[must_use]
    pub fn error_name(&self, field: Field) -> String {
        self.remote_ballot(field.constituency)
            .map_or_else(|| self.field_name(field), |one| pile::error_name(one.number))
    }

    fn remote_ballot(&self, constituency: u32) -> Option<&'a Constituency> {
        self.sheet.others.iter().copied().find(|other| other.number == constituency)
    }

    /// Returns the form's lines, followed by the [`vote_groups`](Self::vote_groups).
    #[must_use]
    pub fn groups(&self) -> Vec<FieldGroup> {
        let label = |line: &FormLine| format!("{}. {}", line.code, line_title(line, self.language));
        let lines = (0..).zip(&self.sheet.form.lines);
        let fields = lines.map(|(place, line)| (Field { constituency: 0, place }, label(line))).collect();
        let title = self.language.say("Protocol lines").to_owned();
        std::iter::once(FieldGroup { constituency: 0, is_remote: false, title, fields })
            .chain(self.vote_groups())
            .collect()
    }

    /// Returns one group for each constituency, starting with the unit's own.
    #[must_use]
    pub fn vote_groups(&self) -> Vec<FieldGroup> {
        let group = |ballot: &Constituency, is_remote| {
            let constituency = ballot.number;
            let names = (0..).zip(position_labels(self.definition, ballot, self.language));
            let fields = names.map(|(place, name)| (Field { constituency, place }, name)).collect();
            FieldGroup {
                constituency,
                is_remote,
                title: votes_title(self.definition, constituency, self.language),
                fields,
            }
        };
        let own = self.sheet.own.iter().map(|own| group(own, false));
        own.chain(self.sheet.others.iter().map(|other| group(other, true))).collect()
    }

    /// Parses the figures of `groups`. An input that is blank or invalid is rejected, and yields no figures.
    pub fn parse(&self, groups: &[FieldGroup], form: &mut FormData) -> Figures {
        let mut figures = Figures::new();
        for group in groups {
            if let Some(ballot) = self.remote_ballot(group.constituency) {
                figures.extend(self.parse_pile(group, ballot, form));
                continue;
            }
            let fields = group.fields.iter().map(|(field, _)| *field);
            figures.extend(fields.filter_map(|one| Some((one, form.number(&self.field_name(one), self.language)?))));
        }
        figures
    }
}

/// Returns the constituencies that a typist has listed in the field `also`.
#[must_use]
pub fn read_added_constituencies(form: &FormData) -> Vec<u32> {
    form.text("also").split(|character: char| !character.is_ascii_digit()).filter_map(|one| one.parse().ok()).collect()
}

/// Returns the value of the field `also` that keeps the sheet's other constituencies.
#[must_use]
pub fn other_constituency_numbers(sheet: &Sheet<'_>) -> String {
    sheet.others.iter().map(|one| one.number.to_string()).collect::<Vec<_>>().join(" ")
}

/// Returns the title of a form line in this language.
pub fn line_title(line: &FormLine, language: Language) -> &str {
    language.select(&line.title.ky, &line.title.ru, &line.title.en)
}

/// Returns the labels of a ballot's positions: the candidates, "against all" and invalid ballots.
#[must_use]
pub fn position_labels(definition: &Definition, constituency: &Constituency, language: Language) -> Vec<String> {
    let candidates = constituency.candidates.iter();
    let number = |position| definition.ballot_number(constituency.number, position);
    let names = candidates.map(|one| format!("{}. {}", number(one.position), candidate_name(one, language)));
    names.chain([language.say("Against all").to_owned(), language.say("Invalid ballots").to_owned()]).collect()
}

/// Returns the heading for a constituency's votes. It omits the constituency's number if the election has only one.
pub fn votes_title(definition: &Definition, number: u32, language: Language) -> String {
    match definition.constituencies().len() {
        1 => language.say_as("protocol", "Votes").to_owned(),
        _ => say!(language, "Votes, constituency {number}", number),
    }
}
