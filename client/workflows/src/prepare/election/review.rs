//! `tamga election compare`: a founder's check of a successor's definition against their own audit of the earlier
//! ledger. Every command that signs for a successor runs it first.

use super::NAME;
use crate::prepare::election::options::VerifySecondRoundOptions;
use crate::support::audit::require_any_audit_with_earlier;
use crate::support::definition::read_plan;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::options::SourceOptions;
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use std::path::Path;
use tamga_author::election::{
    Discrepancy, ElectionPlan, Follows, describe_differences, describe_lost_keys, discrepancies, imposed_keys,
    later_discrepancy,
};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::KeyId;
use tamga_ledger::irregularities::KeyNote;
use tamga_ledger::state::{KeyEntry, State};
use tamga_ledger::succession::LinkKind;
use tamga_ledger::tree::TreeSize;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::{SoundLedger, VerifiedSource};
use tamga_words::{Language, say};

/// The maximum number of discrepancies printed as text. JSON output has all of them.
const SHOWN_MAX: usize = 20;

#[derive(Serialize)]
struct ComparisonOutput {
    /// The earlier ledger's size at the checkpoint that the successor's definition refers to.
    size: u64,
    carried_keys: usize,
    discrepancies: Vec<String>,
    /// The differences from the earlier ledger, and the keys that are lost, in English.
    changes: Vec<String>,
    /// Carried keys that were revoked in the earlier ledger after that checkpoint.
    revoked_since: Vec<KeyId>,
    /// Carried keys that organisations gave a station without a majority of its members.
    imposed_keys: Vec<KeyNote>,
}

/// A successor's definition that agrees with the audit of the earlier ledger.
pub(super) struct ReviewedSuccessor {
    pub(super) plan: ElectionPlan,
    pub(super) follows: Follows,
    /// The earlier ledger, which may have been replaced by now.
    pub(super) earlier: SoundLedger,
}

impl ReviewedSuccessor {
    /// Audits the earlier ledger, and compares the definition with it. Reports a refutation if they disagree.
    pub(super) fn new(opened: &VerifiedSource<'_>, definition: &Path, session: &Session) -> Result<Self, Failure> {
        let plan = read_plan(NAME, definition, session)?;
        let follows = *plan.follows().ok_or_else(|| {
            usage_error!("cli.not_a_second_round", "this definition succeeds no other ledger: it has no [follows]")
        })?;
        let size = follows.size;
        let earlier = Some(TreeSize::new(size).map_err(library_error)?).filter(|size| *size < opened.size());
        let earlier = require_any_audit_with_earlier(earlier, NAME, opened, session)?;
        if earlier.state().size().get() < size && follows.election == earlier.state().election_id() {
            return Err(usage_error!(
                "cli.first_round_behind",
                "this source has not reached size {size} of the earlier ledger: try another node",
                size
            ));
        }
        let reviewed = Self { plan, follows, earlier };
        let found = reviewed.find_discrepancies();
        if found.is_empty() {
            return Ok(reviewed);
        }
        let language = session.language();
        Err(session.report_refutation(NAME, &reviewed.to_output(&found), || {
            let lines: Vec<String> = found.iter().take(SHOWN_MAX).map(|one| language.translate_error(one)).collect();
            say!(
                language,
                "{lines}\nDO NOT SIGN. Discrepancies: {total}",
                lines = lines.join("\n"),
                total = found.len()
            )
        }))
    }

    /// Returns the earlier ledger's state at the checkpoint that the definition names.
    fn snapshot(&self) -> &State {
        self.earlier.earlier_state().unwrap_or(self.earlier.state())
    }

    fn find_discrepancies(&self) -> Vec<Discrepancy> {
        let mut found = discrepancies(&self.plan, self.snapshot());
        let has_other_ballot = found.iter().any(|one| matches!(one, Discrepancy::Checkpoint | Discrepancy::Candidates));
        if self.follows.kind == LinkKind::SecondRound && !has_other_ballot {
            found.splice(0..0, later_discrepancy(self.snapshot(), self.earlier.state(), SystemClock.now_ms()));
        }
        found
    }

    /// Describes what the successor changes, and which keys it loses by now.
    pub(super) fn describe(&self, language: Language) -> Vec<String> {
        describe_changes(self.earlier.state(), &self.plan, language)
    }

    /// Describes the keys that the earlier ledger has registered since the checkpoint, and that are therefore lost.
    pub(super) fn describe_later_keys(&self, language: Language) -> Vec<String> {
        let state = self.earlier.state();
        let is_later = |(_, key): &(&KeyId, &KeyEntry)| key.leaf >= self.follows.size;
        describe_lost_keys(state, state.list_lost_keys(self.plan.definition()).filter(is_later), language)
    }

    fn to_output(&self, found: &[Discrepancy]) -> ComparisonOutput {
        let size = self.follows.size;
        let carried = self.plan.definition().carried_keys();
        let keys = carried.map_or(&[][..], |carried| &carried.keys);
        let revoked_at = |id: &KeyId| self.earlier.state().key(id)?.revoked;
        let ids = keys.iter().map(|key| key.key.id());
        ComparisonOutput {
            size,
            carried_keys: keys.len(),
            discrepancies: found.iter().map(ToString::to_string).collect(),
            changes: self.describe(Language::En),
            revoked_since: ids.filter(|id| revoked_at(id).is_some_and(|leaf| leaf >= size)).collect(),
            imposed_keys: carried.map(|carried| imposed_keys(self.snapshot(), carried)).unwrap_or_default(),
        }
    }
}

/// Describes what `plan` changes, and which keys of the earlier ledger's `state` it loses. A second round's ballot and
/// day always differ, and nothing else may, so only its lost keys are described.
pub(super) fn describe_changes(state: &State, plan: &ElectionPlan, language: Language) -> Vec<String> {
    let is_edited = plan.follows().is_some_and(|follows| follows.kind != LinkKind::SecondRound);
    let mut lines = Vec::new();
    if let Some(election) = state.election().filter(|_| is_edited) {
        lines = describe_differences((election, state.definition()), plan, language);
        if lines.is_empty() {
            lines.push(language.say("The definition is unchanged").to_owned());
        }
    }
    lines.extend(describe_lost_keys(state, state.list_lost_keys(plan.definition()), language));
    lines
}

/// Audits the earlier ledger, and returns what the successor's definition changes, one line for each difference and for
/// each station that loses a key.
///
/// # Errors
/// Fails like `tamga election compare` if the definition must not be signed.
pub fn describe_successor(place: &SourceOptions, definition: &Path, session: &Session) -> Result<Vec<String>, Failure> {
    Ok(open_and_review(place, definition, session)?.describe(session.language()))
}

fn open_and_review(place: &SourceOptions, definition: &Path, session: &Session) -> Result<ReviewedSuccessor, Failure> {
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    ReviewedSuccessor::new(&opened, definition, session)
}

/// Fails if a correction of this ledger would no longer count.
pub(super) fn require_time_to_correct(state: &State) -> CliResult {
    if state.can_be_corrected_at(SystemClock.now_ms()) {
        return Ok(());
    }
    Err(usage_error!(
        "cli.too_late_to_correct",
        "a ledger can only be corrected after its definition is submitted, and before its first station is due to \
         open. Later, record an act, or found a repeat election"
    ))
}

pub(super) fn compare(arguments: &VerifySecondRoundOptions, session: &Session) -> CliResult {
    let reviewed = open_and_review(&arguments.place, &arguments.definition, session)?;
    let content = reviewed.to_output(&[]);
    session.print_verified(NAME, &content, || {
        let language = session.language();
        let keys = content.carried_keys;
        let mut text = match reviewed.follows.kind {
            LinkKind::SecondRound => say!(
                language,
                "The definition agrees with your audit of the first round. Keys carried over: {keys}",
                keys
            ),
            _ => say!(language, "Keys carried over, as your audit confirms: {keys}. Check these changes:", keys),
        };
        text.extend(reviewed.describe(language).iter().map(|line| format!("\n  {line}")));
        if !content.revoked_since.is_empty() {
            text += &say!(
                language,
                "\nCarried keys revoked since then: {keys}. After founding the election, run tamga election \
                 copy-revocations",
                keys = content.revoked_since.len()
            );
        }
        text + &format_imposed_keys(reviewed.earlier.state().definition(), &content.imposed_keys, language)
    });
    Ok(())
}

/// Formats a warning about the imposed keys that carry over, with one line for each. It is empty if there are none.
pub(super) fn format_imposed_keys(definition: &Definition, notes: &[KeyNote], language: Language) -> String {
    if notes.is_empty() {
        return String::new();
    }
    let warning = language.say(
        "WARNING: organisations gave stations these keys without a majority of the members. In the second round they \
         count as the stations' own, so check who holds them:",
    );
    let line = |KeyNote { station, key, leaf, .. }: &KeyNote| {
        let station = definition.station_code(*station);
        format!("\n  {}", say!(language, "station {station}: key {key}, entry {leaf}", station, key, leaf))
    };
    format!("\n{warning}{}", notes.iter().map(line).collect::<String>())
}
