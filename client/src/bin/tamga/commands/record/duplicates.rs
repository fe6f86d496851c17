//! Stops a legal act or a complaint from being recorded twice.
//!
//! Each draft gets a new number, so the ledger takes a repeated command for a new record. The second copy of an act
//! would survive the cancellation of the first, and the second copy of a complaint would stay undecided.

use crate::failure::{Done, Failure, failed, said};
use crate::output::{Output, advance};
use std::collections::BTreeSet;
use tamga_client::evidence::Language;
use tamga_client::report::{SurvivingCopy, copies_left_by, earlier_copy};
use tamga_client::verify::Opened;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Body as _, Case, Kind, LegalAct};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::state::RecordedAct;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::TILE_WIDTH;
use tamga_words::say;

/// A record that the ledger has accepted.
pub(crate) struct AcceptedRecord {
    pub(crate) leaf: u64,
    time_ms: u64,
    id: RecordId,
    record: Record,
}

/// Reads the published records of one kind that were accepted. They are not verified: like a node's opinion of a draft,
/// they only guard against mistakes. A node lists where they are; a copy or a mirror is read in full.
pub(crate) fn accepted_records(
    opened: &Opened<'_>,
    kind: Kind,
    output: &Output,
) -> Result<Vec<AcceptedRecord>, Failure> {
    let size = opened.size().get();
    let mut bundles = BTreeSet::new();
    let mut listed = 0;
    while listed < size
        && let Some(page) = opened.files.source().leaves_of_kind(kind, listed)?.filter(|page| page.end > listed)
    {
        bundles.extend(page.leaves.into_iter().filter(|leaf| *leaf < size).map(|leaf| leaf / TILE_WIDTH));
        listed = page.end;
    }
    if listed < size {
        bundles.extend(listed / TILE_WIDTH..size.div_ceil(TILE_WIDTH));
    }
    let accepted = |(leaf, bytes): (u64, Vec<u8>)| {
        let entry = Entry::from_bytes(&bytes).ok().filter(|entry| entry.verdict.is_accepted())?;
        let record = record_of(&entry).filter(|record| record.kind == kind as u16)?;
        Some(AcceptedRecord { leaf, time_ms: entry.time_ms, id: RecordId::of(&record.to_bytes()), record })
    };
    let bar = output.progress("reading");
    let mut records = Vec::new();
    for (done, index) in (1..).zip(&bundles) {
        let bundle = opened.files.entries(*index, opened.size())?;
        if let Some(fault) = bundle.fault {
            return Err(fault.into());
        }
        records.extend((index * TILE_WIDTH..).zip(bundle.entries).filter_map(accepted));
        advance(&bar, done, bundles.len() as u64);
    }
    bar.finish_and_clear();
    Ok(records)
}

/// Reads the published acts, in the order of recording.
pub(crate) fn recorded_acts(opened: &Opened<'_>, output: &Output) -> Result<Vec<RecordedAct>, Failure> {
    let act = |AcceptedRecord { leaf, time_ms, id, record }| {
        let act = LegalAct::from_bytes(&record.body).ok()?;
        Some(RecordedAct { leaf, recorded_ms: time_ms, id, scope: record.scope, act })
    };
    Ok(accepted_records(opened, Kind::LegalAct, output)?.into_iter().filter_map(act).collect())
}

/// Fails if `acts` has a copy of this act.
pub(crate) fn ensure_new_act(acts: &[RecordedAct], scope: Scope, act: &LegalAct) -> Done {
    let Some(RecordedAct { leaf, id, .. }) = earlier_copy(acts, scope, act) else { return Ok(()) };
    Err(said!(
        "act {number} is already in the ledger at leaf {leaf} (record {id}). To record it again on purpose, add \
         --allow-duplicate",
        number = &act.number,
        leaf,
        id
    ))
}

/// Fails if the ledger has another record of the same act, or the same author has already filed the same case. The
/// record itself may be in the ledger: submitting it again adds nothing.
pub(crate) fn ensure_new(opened: &Opened<'_>, record: &Record, output: &Output) -> Done {
    let id = RecordId::of(&record.to_bytes());
    match Kind::from_number(record.kind) {
        Some(Kind::LegalAct) => {
            let act = LegalAct::from_bytes(&record.body).map_err(failed)?;
            let acts = recorded_acts(opened, output)?;
            if acts.iter().all(|recorded| recorded.id != id) {
                ensure_new_act(&acts, record.scope, &act)?;
            }
            for RecordedAct { leaf, id, .. } in copies_left_by(&acts, &act.effect) {
                let warning = say!(
                    output.language(),
                    "WARNING: the act that this record sets aside has another copy at leaf {leaf} (record {id}). That \
                     copy stays in force until a record of its own sets it aside",
                    leaf,
                    id
                );
                eprintln!("tamga: {warning}");
            }
            Ok(())
        }
        Some(Kind::Case) => ensure_new_case(opened, record, &id, output),
        _ => Ok(()),
    }
}

fn ensure_new_case(opened: &Opened<'_>, record: &Record, id: &RecordId, output: &Output) -> Done {
    // Later steps change the case that they name, so repeating one opens nothing new.
    let filing = |record: &Record| {
        let case = Case::from_bytes(&record.body).ok().filter(|case| case.opened_by.0.is_none())?;
        Some((record.author_key(), record.scope, case.category, case.target, case.document))
    };
    let Some(wanted) = filing(record) else { return Ok(()) };
    let mut copies = accepted_records(opened, Kind::Case, output)?;
    copies.retain(|other| filing(&other.record) == Some(wanted));
    match copies.first() {
        Some(AcceptedRecord { leaf, id: first, .. }) if copies.iter().all(|copy| copy.id != *id) => Err(said!(
            "this case is already filed at leaf {leaf} (record {id}). To file it again on purpose, add --allow-duplicate",
            leaf,
            id = first
        )),
        _ => Ok(()),
    }
}

/// Formats the warning about an act that is still in force although another copy was cancelled or suspended.
pub(crate) fn survivor_in_words(survivor: &SurvivingCopy, language: Language) -> String {
    let SurvivingCopy { number, leaf, record, set_aside_leaf, .. } = survivor;
    say!(
        language,
        "WARNING: act {number} was recorded more than once. The copy at leaf {set_aside_leaf} is cancelled or \
         suspended, but the copy at leaf {leaf} is still in force (record {record})",
        number,
        set_aside_leaf,
        leaf,
        record
    )
}
