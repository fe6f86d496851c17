//! `tamga roll amend` updates the rolls in the ledger to match a corrected table. It shows how many voters would be
//! struck off before doing so.

use super::read_roll_for_ledger;
use super::same_keys::require_same_tag_keys;
use super::station_codes::require_same_codes;
use super::unread_columns::confirm_unread_columns;
use crate::registry::options::RollAmendOptions;
use crate::support::error::{CliResult, draft_error, library_error, usage_error};
use crate::support::files::hash_file;
use crate::support::ledger::{require_definition, require_writable};
use crate::support::session::Question;
use crate::support::session::Session;
use crate::support::source::open_source;
use crate::support::submit_all::{report_unsent, submit_all};
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_author::author::{RecordBuilder, RollChange};
use tamga_author::drafting::{check_voters_on_one_roll, diff_rolls};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::AmendmentBasis;
use tamga_ledger::verdict::Refusal;
use tamga_verify::verify::{VerifiedSource, rolls_and_seal};
use tamga_words::{Language, say};

/// At most one in this many of a station's voters (0.5%) may be removed without the user's confirmation.
const UNCONFIRMED_REMOVAL_RATIO: usize = 200;

type RollChanges = BTreeMap<u32, RollChange>;

pub(crate) fn run(arguments: &RollAmendOptions, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    require_writable(&opened)?;
    let roll = read_roll_for_ledger(&arguments.roll, &opened, session.disk())?;
    let definition = require_definition(&opened)?;
    require_same_codes((&arguments.roll, &roll), &definition, &**session.disk())?;
    if arguments.add_only {
        confirm_unread_columns(&arguments.roll, &arguments.ignore_column, &**session.disk())?;
    }
    let (recorded, sealed) = session.progress("reading").run(|progress| rolls_and_seal(&opened, progress))?;
    if let Some(other) = roll.stations().keys().find(|station| !recorded.contains_key(station)) {
        return Err(usage_error!(
            "cli.no_roll_for_station",
            "the ledger has no roll of station {other}: see tamga roll submit",
            other = definition.station_code(*other)
        ));
    }
    require_same_tag_keys((&arguments.roll, &roll), arguments.submitted.as_deref(), &recorded, &**session.disk())?;
    let changes = diff_rolls(&roll, &recorded, arguments.add_only);
    let preview = AmendmentPreview::new(&changes);
    if arguments.dry_run {
        check_voters_on_one_roll(&definition, &changes, &recorded).map_err(draft_error)?;
        session.print("roll", "shown", &preview, || preview.text(&definition, session.language()));
        return Ok(());
    }
    let document = arguments.document.as_deref().map(|path| hash_file(session.disk(), path)).transpose()?;
    let basis = arguments.basis;
    let draft =
        |builder: &RecordBuilder, registry: PublicKey| builder.amendment_drafts(registry, &changes, basis, document);
    if sealed && !changes.is_empty() {
        check_after_roll_seal(&preview, basis, session)?;
    }
    check_voters_on_one_roll(&definition, &changes, &recorded).map_err(draft_error)?;
    session.print_notice(&preview.text(&definition, session.language()));
    confirm_removals(&preview, arguments.strikes, session)?;
    submit_all("roll", &opened, &arguments.submit, draft, session)
}

/// A summary of how the amendments change each station's roll.
#[derive(Serialize)]
struct AmendmentPreview {
    struck: usize,
    added: usize,
    stations: BTreeMap<u32, StationPreview>,
}

#[derive(Serialize)]
struct StationPreview {
    before: usize,
    struck: usize,
    added: usize,
}

impl StationPreview {
    /// Returns whether more than 0.5% of the roll, and more than one voter, would be struck off.
    fn needs_confirmation(&self) -> bool {
        self.struck > (self.before / UNCONFIRMED_REMOVAL_RATIO).max(1)
    }
}

impl AmendmentPreview {
    fn new(changes: &RollChanges) -> Self {
        let station = |change: &RollChange| StationPreview {
            before: change.before,
            struck: change.removed.len(),
            added: change.added.len(),
        };
        let stations: BTreeMap<u32, StationPreview> =
            changes.iter().map(|(number, one)| (*number, station(one))).collect();
        let sum = |of: fn(&StationPreview) -> usize| stations.values().map(of).sum();
        Self { struck: sum(|one| one.struck), added: sum(|one| one.added), stations }
    }

    fn text(&self, definition: &Definition, language: Language) -> String {
        let line = |(number, one): (&u32, &StationPreview)| {
            let StationPreview { before, struck, added } = one;
            let mark = if one.needs_confirmation() { "! " } else { "  " };
            say!(
                language,
                "{mark}station {number}, {before} on the roll: {struck} removed, {added} added",
                mark,
                number = definition.station_code(*number),
                before,
                struck,
                added
            )
        };
        let mut lines: Vec<String> = self.stations.iter().map(line).collect();
        let Self { struck, added, .. } = self;
        lines.push(say!(language, "Total: {struck} removed, {added} added", struck, added));
        lines.join("\n")
    }
}

/// Requires confirmation if the amendment would remove many voters from a roll. The user confirms by giving the number
/// of removals, either with `--strikes` or at a prompt.
fn confirm_removals(preview: &AmendmentPreview, repeated: Option<usize>, session: &Session) -> CliResult {
    if !preview.stations.values().any(StationPreview::needs_confirmation) || repeated == Some(preview.struck) {
        return Ok(());
    }
    let struck = preview.struck;
    if repeated.is_none() && session.ask(&Question::Removals).map_err(library_error)?.trim() == struck.to_string() {
        return Ok(());
    }
    Err(usage_error!(
        "cli.too_many_removals",
        "nothing was sent, because voters would be removed (total: {struck}). The table must be complete: any voter \
         missing from it is removed. If you intend this, pass --strikes {struck}; if the table lists only new voters, \
         pass --add-only",
        struck
    ))
}

/// Checks an amendment made after the Roll seal, when voters can no longer be removed or moved. Voters who were
/// omitted from the roll, or are named in a court order, can still be added.
fn check_after_roll_seal(preview: &AmendmentPreview, basis: AmendmentBasis, session: &Session) -> CliResult {
    if preview.struck == 0 && matches!(basis, AmendmentBasis::LeftOut | AmendmentBasis::Court) {
        return Ok(());
    }
    let why = session.language().say(
        "The rolls are sealed: voters can now only be added (--add-only, --basis left-out or court). A voter who \
             has moved votes at the old station or remotely. A voter who should be removed stays on the roll; record \
             the decision with tamga record draft act.",
    );
    session.print_notice(why);
    Err(report_unsent("roll", preview.stations.len(), Refusal::StageClosed, session))
}
