//! The figures that a board has to enter for one unit, and how they become an [`AuditCount`].

use super::Task;
use tamga_author::counting::AuditCode;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{AuditCount, BallotCondition, Constituency};
use tamga_ledger::state::{PaperAudit, State};
use tamga_paper_audit::majority_line;
use tamga_station::pages::kit::FormData;
use tamga_words::{Language, say};

/// A unit's paper ballots for one constituency.
pub(super) struct Pile<'a> {
    pub(super) constituency: &'a Constituency,
    /// The commitment that the counted ballots must match, or `None` if the protocol publishes the vote counts.
    pub(super) commitment: Option<Digest>,
}

impl Pile<'_> {
    /// Returns the field name and the label of each ballot position.
    pub(super) fn fields(&self, language: Language) -> impl Iterator<Item = (String, String)> {
        let candidates = self.constituency.candidates.iter();
        let names = candidates
            .map(move |one| format!("{}. {}", one.position, language.select(&one.name_ky, &one.name_ru, &one.name_ru)));
        let labels = names.chain([language.say("Against all"), language.say("Invalid ballots")].map(str::to_owned));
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
        let sum: u64 = counts.iter().sum();
        if sum != u64::from(total) {
            form.reject(&self.total_field(), say!(language, "The figures above add up to {sum}. Count again.", sum));
            return None;
        }
        Some(counts)
    }
}

/// The piles of ballots and other figures that the board has to count in one unit.
pub(super) struct CountSheet<'a> {
    pub(super) task: Task,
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
}

impl<'a> CountSheet<'a> {
    /// Creates the count sheet for a task. Returns `None` if the dice roll that seeds the paper audit's sample has not
    /// been recorded yet, or if the audit plan does not cover the unit.
    pub(super) fn new(state: &'a State, task: Task) -> Option<Self> {
        let audit = state.paper_audits().iter().find(|audit| audit.leaf == task.plan_leaf && audit.seed.is_some())?;
        let frozen = audit.frozen.units.get(&task.unit)?;
        let pile =
            |number, commitment| Some(Pile { constituency: state.definition().constituency(number)?, commitment });
        let hidden = frozen.cells.iter().filter_map(|cell| pile(cell.constituency, Some(cell.commitment)));
        Some(Self { task, piles: pile(frozen.shown, None).into_iter().chain(hidden).collect(), state, audit })
    }

    pub(super) fn is_recorded(&self) -> bool {
        self.audit.counts.contains_key(&self.task.unit)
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
        let is_secret = line.discloses == 1 && self.piles.iter().all(|pile| pile.commitment.is_some());
        (!is_secret).then(|| language.select(&line.title.ky, &line.title.ru, &line.title.en).to_owned())
    }

    /// Returns the names of all fields, so that the review page can carry their values along.
    pub(super) fn field_names(&self) -> Vec<String> {
        let mut names = ["condition", "line", "code", "no-code"].map(str::to_owned).to_vec();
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
            condition: condition as u8,
            counts: Vec::new(),
            mismatches: Vec::new(),
            line: 0,
        };
        if condition != BallotCondition::Intact {
            return Some(BoardEntry { count, piles: Vec::new() });
        }
        let piles: Vec<Option<Vec<u64>>> = self.piles.iter().map(|pile| pile.read(form, language)).collect();
        if self.line_label(language).is_some() {
            count.line = form.number("line", language).map_or(0, u64::from);
        }
        let code = self.read_code(form, language);
        let piles: Vec<Vec<u64>> = piles.into_iter().collect::<Option<_>>()?;
        for (pile, counts) in self.piles.iter().zip(&piles) {
            let number = pile.constituency.number;
            let Some(commitment) = pile.commitment else {
                self.check_publishable(pile, counts, form, language);
                count.counts.clone_from(counts);
                continue;
            };
            let found = code.as_ref().and_then(|code| code.commit(number, counts).ok());
            if found.is_none_or(|found| found.to_bytes() != commitment.0) {
                count.mismatches.push(number);
            }
        }
        (!form.has_errors()).then_some(BoardEntry { count, piles })
    }

    fn read_code(&self, form: &mut FormData, language: Language) -> Option<AuditCode> {
        if !self.has_hidden_cells() || (form.has("no-code") && form.text("code").is_empty()) {
            return None;
        }
        let code = AuditCode::from_text(form.text("code"), &self.state.election_id(), self.task.unit);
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
