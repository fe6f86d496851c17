//! The figures that a board has to enter for one unit, and how they become an [`AuditCount`].
//!
//! The checks compare the board's figures only with each other. No error states the expected figure, because a board
//! would copy it instead of counting again.

use super::view::{Assignment, BoardView, Task};
use tamga_author::counting::AuditCode;
use tamga_ledger::commitment;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{AuditCount, BallotCondition, Constituency};
use tamga_ledger::state::{PaperAudit, State};
use tamga_paper_audit::majority_line;
use tamga_protocol_form::position_labels;
use tamga_web::FormData;
use tamga_words::Language;

/// The field that holds the ballots and the line about which the form has already asked.
pub(super) const QUERIED_FIELD: &str = "queried";

/// A unit's paper ballots for one constituency.
pub(super) struct Pile<'a> {
    definition: &'a Definition,
    pub(super) constituency: &'a Constituency,
    /// The commitment that the counted ballots must match, or `None` if the protocol publishes the vote counts.
    pub(super) commitment: Option<Digest>,
}

impl Pile<'_> {
    /// Returns the field name and the label of each ballot position.
    pub(super) fn fields(&self, language: Language) -> impl Iterator<Item = (String, String)> {
        let labels = position_labels(self.definition, self.constituency, language);
        (1..)
            .zip(labels)
            .map(|(position, label): (u32, _)| (format!("votes-{}-{position}", self.constituency.number), label))
    }

    pub(super) fn total_field(&self) -> String {
        format!("total-{}", self.constituency.number)
    }

    /// Reads the counts from the form, treating an empty field as 0. Their sum must equal the pile's total, which the
    /// audit board counts separately.
    fn read(&self, form: &mut FormData, language: Language) -> Option<Vec<u64>> {
        let mut read_field =
            |name: &str| if form.text(name).is_empty() { Some(0) } else { form.number(name, language) };
        // Every field is read before any error is returned, so that all errors are marked at once.
        let counts: Vec<Option<u32>> = self.fields(language).map(|(name, _)| read_field(&name)).collect();
        let total = form.number(&self.total_field(), language)?;
        let counts: Vec<u64> = counts.into_iter().map(|count| count.map(u64::from)).collect::<Option<_>>()?;
        if counts.iter().sum::<u64>() != u64::from(total) {
            let error = language.say("The figures above do not add up to this total. Check each one, and count again.");
            form.reject(&self.total_field(), error);
            return None;
        }
        Some(counts)
    }
}

/// The piles of ballots and other figures that the board has to count in one unit.
pub(super) struct CountSheet<'a> {
    pub(super) assignment: Assignment,
    /// The piles of ballots to count. The shown constituency's pile comes first, then the hidden cells' piles in
    /// ascending order.
    pub(super) piles: Vec<Pile<'a>>,
    state: &'a State,
    audit: &'a PaperAudit,
}

/// A board's figures, checked and ready to be signed.
pub(super) struct BoardEntry {
    pub(super) count: AuditCount,
    /// The vote counts for each pile of ballots, including piles whose counts are hidden. Empty unless the ballots are
    /// intact.
    pub(super) piles: Vec<Vec<u64>>,
    /// Whether the ballots and the line disagree, and the board has said that both are right.
    pub(super) is_unbalanced: bool,
    /// Whether the mismatches are only piles that the board could not compare, because it has no audit code.
    pub(super) lacks_code: bool,
}

impl<'a> CountSheet<'a> {
    /// Creates the count sheet for a task. Returns `None` unless the audit needs a count that this board may sign.
    pub(super) fn new(view: &'a BoardView, task: Task) -> Option<Self> {
        let assignment = view.assignments().remove(&task)?;
        let state = view.state();
        let audit = view.plan(task)?;
        let frozen = audit.frozen.units.get(&task.unit)?;
        let hidden = frozen.cells.iter().map(|cell| (cell.constituency, Some(cell.commitment)));
        let needed = [(frozen.shown, None)].into_iter().chain(hidden).filter(|one| assignment.piles.contains(&one.0));
        let pile = |(number, commitment)| {
            Some(Pile {
                definition: state.definition(),
                constituency: state.definition().constituency(number)?,
                commitment,
            })
        };
        let piles = needed.filter_map(pile).collect();
        Some(Self { assignment, piles, state, audit })
    }

    pub(super) fn has_hidden_cells(&self) -> bool {
        self.piles.iter().any(|pile| pile.commitment.is_some())
    }

    /// Returns the label of the protocol line from which the majority is calculated, if there is such a line. The audit
    /// board has to count this line.
    pub(super) fn line_label(&self, language: Language) -> Option<String> {
        let definition = self.state.definition();
        let code = majority_line(definition)?;
        let line = definition.forms().values().flat_map(|form| &form.lines).find(|line| line.code == code)?;
        let is_secret = line.discloses.is_true() && self.piles.iter().all(|pile| pile.commitment.is_some());
        (!is_secret).then(|| language.select(&line.title.ky, &line.title.ru, &line.title.en).to_owned())
    }

    /// Returns the names of all fields, so that the review page can carry their values along.
    pub(super) fn field_names(&self) -> Vec<String> {
        let mut names =
            ["condition", "line", QUERIED_FIELD, "recounted", "code", "no-code"].map(str::to_owned).to_vec();
        for pile in &self.piles {
            names.extend(pile.fields(Language::En).map(|(name, _)| name));
            names.push(pile.total_field());
        }
        names
    }

    /// Parses the audit board's web form. If the input needs correcting, adds the errors to `form` and returns `None`.
    pub(super) fn read(&self, form: &mut FormData, language: Language) -> Option<BoardEntry> {
        let Some(condition) = form.text("condition").parse().ok().and_then(BallotCondition::from_number) else {
            form.reject("condition", language.say("Fill in this field."));
            return None;
        };
        let mut count = AuditCount {
            plan: self.audit.id,
            condition: condition.code(),
            counts: Vec::new(),
            mismatches: Vec::new(),
            line: 0,
        };
        if condition != BallotCondition::Intact {
            return Some(BoardEntry { count, piles: Vec::new(), is_unbalanced: false, lacks_code: false });
        }
        let piles: Vec<Option<Vec<u64>>> = self.piles.iter().map(|pile| pile.read(form, language)).collect();
        let line = self.line_label(language).and_then(|_| form.number("line", language)).map(u64::from);
        // The commitment to an empty pile needs no code, and a unit without hidden ballots may never have printed one.
        let needs_code = self.piles.iter().zip(&piles).any(|(pile, counts)| {
            pile.commitment.is_some() && counts.as_ref().is_none_or(|counts| counts.iter().any(|count| *count > 0))
        });
        let code = if needs_code { self.read_code(form, language) } else { None };
        let piles: Vec<Vec<u64>> = piles.into_iter().collect::<Option<_>>()?;
        for (pile, counts) in self.piles.iter().zip(&piles) {
            let number = pile.constituency.number;
            match pile.commitment {
                Some(stated) if commit(code.as_ref(), number, counts) == Some(stated) => {}
                Some(_) => count.mismatches.push(number),
                None => {
                    self.check_publishable(pile, counts, form, language);
                    count.counts.clone_from(counts);
                }
            }
        }
        count.line = line.unwrap_or(0);
        let ballots = piles.iter().flatten().sum();
        let is_unbalanced = line.is_some_and(|line| self.is_unbalanced(ballots, line));
        if is_unbalanced {
            query_line(ballots, count.line, form, language);
        }
        // A pile that should have ballots but is empty differs, with or without the code.
        let is_emptied = |(pile, counts): (&Pile<'_>, &Vec<u64>)| {
            count.mismatches.contains(&pile.constituency.number) && counts.iter().all(|count| *count == 0)
        };
        let lacks_code = needs_code && code.is_none() && !self.piles.iter().zip(&piles).any(is_emptied);
        (!form.has_errors()).then_some(BoardEntry { count, piles, is_unbalanced, lacks_code })
    }

    /// Returns whether the line, which counts voters, differs from the ballots by more than those that voters usually
    /// take away. If the election has several constituencies, the line may also cover piles that were not counted.
    fn is_unbalanced(&self, ballots: u64, line: u64) -> bool {
        let has_every_pile = self.state.definition().constituencies().len() == 1;
        ballots > line || (has_every_pile && line - ballots > 2 + ballots / 50)
    }

    fn read_code(&self, form: &mut FormData, language: Language) -> Option<AuditCode> {
        if form.has("no-code") && form.text("code").is_empty() {
            return None;
        }
        let code = AuditCode::from_text(form.text("code"), &self.state.election_id(), self.assignment.task.unit);
        if code.is_none() {
            form.reject("code", language.say("This is not the audit code of this unit. Check each group of digits."));
        }
        code
    }

    /// Rejects the counts for a pile of ballots if the pile is so small that its counts would reveal individual votes.
    fn check_publishable(&self, pile: &Pile<'_>, counts: &[u64], form: &mut FormData, language: Language) {
        let minimum = self.state.election().map_or(0, |election| u64::from(election.cell_papers_min));
        if counts.iter().sum::<u64>() < minimum {
            let error = language.say("These are too few ballots to publish. Report that ballots are missing.");
            form.reject(&pile.total_field(), error);
        }
    }
}

/// Computes the commitment to a hidden pile's counts. Returns `None` if that needs the audit code, and there is none.
fn commit(code: Option<&AuditCode>, constituency: u32, counts: &[u64]) -> Option<Digest> {
    let is_empty = counts.iter().all(|count| *count == 0);
    let found = if is_empty { commitment::sum(&[]) } else { code?.commit(constituency, counts).ok()? };
    Some(Digest(found.to_bytes()))
}

/// Rejects the form until the board has confirmed exactly these figures. A stuffed or emptied bag must stay reportable.
fn query_line(ballots: u64, line: u64, form: &mut FormData, language: Language) {
    let figures = format!("{ballots}-{line}");
    if !form.has("recounted") || form.text(QUERIED_FIELD) != figures {
        form.reject(
            "line",
            language.say("This figure does not fit the number of ballots. Check both, and count again."),
        );
        form.set(QUERIED_FIELD, figures);
    }
}
