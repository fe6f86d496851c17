//! `tamga roll amend` updates the rolls in the ledger to match a corrected table. It shows how many voters would be
//! struck off before doing so.

use crate::args::{BasisOfAmendment, RollAmend};
use crate::failure::{Done, failed, said};
use crate::governance::digest_of;
use crate::output::{Output, advance, open_source};
use crate::roll::read_roll_of;
use crate::submit::{refused_unsent, submit_all};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead as _, IsTerminal as _};
use std::sync::Arc;
use tamga_client::author::{RollChange, Scribe};
use tamga_client::evidence::Language;
use tamga_client::registry::ImportedRoll;
use tamga_client::verify::{Opened, RecordedRoll, rolls_and_seal};
use tamga_ledger::ids::{PublicKey, RollLeaf};
use tamga_ledger::kinds::AmendmentBasis;
use tamga_ledger::verdict::Refusal;
use tamga_platform::disk::Disk;
use tamga_words::say;

/// One voter in this many (0.5%) may be struck off a station's roll without confirmation.
const UNASKED_SHARE: usize = 200;

type Changes = BTreeMap<u32, RollChange>;

pub(crate) fn amend(arguments: &RollAmend, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?;
    let roll = read_roll_of(&arguments.roll, &opened, disk)?;
    let bar = output.progress("reading");
    let (recorded, sealed) = rolls_and_seal(&opened, |done, all| advance(&bar, done, all))?;
    bar.finish_and_clear();
    if let Some(other) = roll.stations().keys().find(|station| !recorded.contains_key(station)) {
        return Err(said!("the ledger has no roll of station {other}: see tamga roll submit", other));
    }
    let changes = changes(&roll, &recorded, arguments.add_only);
    let preview = Preview::of(&changes);
    if arguments.dry_run {
        output.print("roll", "shown", &preview, || preview.text(output.language()));
        return Ok(());
    }
    let document = arguments.document.as_deref().map(|path| digest_of(disk, path)).transpose()?;
    let basis = basis_of(arguments.basis);
    let draft = |scribe: &Scribe, registry: PublicKey| scribe.amendment_drafts(registry, &changes, basis, document);
    if sealed && !changes.is_empty() {
        after_the_seal(&opened, &preview, basis, output)?;
    }
    on_one_roll(&changes, &recorded)?;
    eprintln!("{}", preview.text(output.language()));
    confirmed(&preview, arguments.strikes, output.language())?;
    submit_all("roll", &opened, &arguments.submit, draft, disk, output)
}

const fn basis_of(name: BasisOfAmendment) -> AmendmentBasis {
    match name {
        BasisOfAmendment::Moved => AmendmentBasis::Moved,
        BasisOfAmendment::LeftOut => AmendmentBasis::LeftOut,
        BasisOfAmendment::Struck => AmendmentBasis::Struck,
        BasisOfAmendment::Court => AmendmentBasis::Court,
        BasisOfAmendment::Corrected => AmendmentBasis::Corrected,
    }
}

/// Diffs the recorded rolls against the table. With `add_only`, nobody is struck off.
fn changes(roll: &ImportedRoll, recorded: &BTreeMap<u32, RecordedRoll>, add_only: bool) -> Changes {
    let mut changes = BTreeMap::new();
    for (station, before) in recorded {
        let due: BTreeSet<RollLeaf> = roll.stations().get(station).into_iter().flatten().copied().collect();
        let removed = if add_only { Vec::new() } else { before.leaves.difference(&due).copied().collect() };
        let change = RollChange {
            list_version: before.list_version,
            before: before.leaves.len(),
            removed,
            added: due.difference(&before.leaves).copied().collect(),
        };
        if !change.removed.is_empty() || !change.added.is_empty() {
            changes.insert(*station, change);
        }
    }
    changes
}

/// Checks that no added voter remains on another roll. The ledger would refuse that only after others had been struck
/// off.
///
/// Each recorded voter is looked up once among the additions, because a national roll has millions of voters and
/// thousands of stations.
fn on_one_roll(changes: &Changes, recorded: &BTreeMap<u32, RecordedRoll>) -> Done {
    let mut coming: Vec<(RollLeaf, u32)> = Vec::new();
    for (station, change) in changes {
        coming.extend(change.added.iter().map(|leaf| (*leaf, *station)));
    }
    coming.sort_unstable();
    for (other, roll) in recorded {
        let goes = |leaf: &RollLeaf| changes.get(other).is_some_and(|one| one.removed.binary_search(leaf).is_ok());
        for leaf in &roll.leaves {
            if let Ok(place) = coming.binary_search_by_key(leaf, |(leaf, _)| *leaf)
                && !goes(leaf)
            {
                let station = coming[place].1;
                return Err(said!(
                    "a voter to be added at station {station} stands on the roll of station {other}, and has to be \
                     struck off there first",
                    station,
                    other
                ));
            }
        }
    }
    Ok(())
}

/// A summary of how the amendments change each station's roll.
#[derive(Serialize)]
struct Preview {
    struck: usize,
    added: usize,
    stations: BTreeMap<u32, Station>,
}

#[derive(Serialize)]
struct Station {
    before: usize,
    struck: usize,
    added: usize,
}

impl Station {
    /// Returns whether more than 0.5% of the roll, and more than one voter, would be struck off.
    fn is_much(&self) -> bool {
        self.struck > (self.before / UNASKED_SHARE).max(1)
    }
}

impl Preview {
    fn of(changes: &Changes) -> Self {
        let station = |change: &RollChange| Station {
            before: change.before,
            struck: change.removed.len(),
            added: change.added.len(),
        };
        let stations: BTreeMap<u32, Station> = changes.iter().map(|(number, one)| (*number, station(one))).collect();
        let sum = |of: fn(&Station) -> usize| stations.values().map(of).sum();
        Self { struck: sum(|one| one.struck), added: sum(|one| one.added), stations }
    }

    fn text(&self, language: Language) -> String {
        let line = |(number, one): (&u32, &Station)| {
            let Station { before, struck, added } = one;
            let mark = if one.is_much() { "! " } else { "  " };
            say!(
                language,
                "{mark}station {number}, {before} on the roll: {struck} struck off, {added} added",
                mark,
                number,
                before,
                struck,
                added
            )
        };
        let mut lines: Vec<String> = self.stations.iter().map(line).collect();
        let Self { struck, added, .. } = self;
        lines.push(say!(language, "In all: {struck} struck off, {added} added", struck, added));
        lines.join("\n")
    }
}

/// Succeeds if few voters are struck off, or if the user confirms the number with `--strikes` or at the terminal.
fn confirmed(preview: &Preview, repeated: Option<usize>, language: Language) -> Done {
    if !preview.stations.values().any(Station::is_much) || repeated == Some(preview.struck) {
        return Ok(());
    }
    let struck = preview.struck;
    if repeated.is_none() && io::stdin().is_terminal() {
        let question = language.say("To go on, type how many are struck off:");
        eprint!("{question} ");
        let mut line = String::new();
        io::stdin().lock().read_line(&mut line).map_err(failed)?;
        if line.trim() == struck.to_string() {
            return Ok(());
        }
    }
    Err(said!(
        "{struck} voters would be struck off; nothing was sent. The table has to be whole: who is not in it is struck \
         off. If that is meant, give --strikes {struck}; if it has only voters to be added, give --add-only",
        struck
    ))
}

/// Checks an amendment made after the Roll seal, when nobody can be struck off or moved. Rules version 2 still allows
/// adding voters who were left out or whom a court has named.
fn after_the_seal(opened: &Opened<'_>, preview: &Preview, basis: AmendmentBasis, output: &Output) -> Done {
    let additions = opened.trust.election().rules_version >= 2;
    if additions && preview.struck == 0 && matches!(basis, AmendmentBasis::LeftOut | AmendmentBasis::Court) {
        return Ok(());
    }
    let language = output.language();
    let why = if additions {
        language.say(
            "The rolls are sealed: voters can only be added now (--add-only, --basis left-out or court). Who has \
             moved votes at the old station, or remotely; who should be struck off stays on the roll, and tamga record \
             draft act records the decision.",
        )
    } else {
        language.say(
            "The rolls are sealed: nobody can be added or struck off. tamga record draft act records a decision, tamga \
             record draft case a complaint.",
        )
    };
    eprintln!("{why}");
    Err(refused_unsent("roll", preview.stations.len(), Refusal::StageClosed, output))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::Failure;

    /// Some voters from each station move to the next one.
    #[test]
    fn who_moves_has_to_be_struck_off_where_they_stood() {
        const STATIONS: u32 = 20;
        let leaf = |station: u32, voter: u8| {
            let mut bytes = [voter; 16];
            bytes[..4].copy_from_slice(&station.to_be_bytes());
            RollLeaf(bytes)
        };
        let voters = |station: u32, count: u8| (0..count).map(move |voter| leaf(station, voter));
        let mut changes = Changes::new();
        let mut recorded = BTreeMap::new();
        for station in 0..STATIONS {
            let removed = voters(station, 40).collect();
            let added = voters((station + 1) % STATIONS, 40).collect();
            changes.insert(station, RollChange { list_version: 1, before: 80, removed, added });
            let leaves = voters(station, 80).collect();
            recorded.insert(station, RecordedRoll { list_version: 1, amendments: 0, leaves });
        }
        assert!(on_one_roll(&changes, &recorded).is_ok());
        // One of them is not struck off at station 8.
        changes.entry(8).or_default().removed.pop();
        let Err(Failure::Use(why)) = on_one_roll(&changes, &recorded) else { panic!("on two rolls") };
        assert!(why.en.contains("station 7 stands on the roll of station 8"), "{}", why.en);
    }
}
