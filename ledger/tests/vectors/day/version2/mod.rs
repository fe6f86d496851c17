//! Ledgers under rules versions 2 and 3 (docs/reference/RULES.md §16, §17). The expected verdicts were derived from
//! that text before any implementation judged the records.
//!
//! | file | covers |
//! |---|---|
//! | `founding` | definition, keys, statements, releases |
//! | `rolls` | voters on several rolls, late additions |
//! | `voting` | opening hours, wrong clocks, and where voters are admitted |
//! | `closing` | closing hours, units that resume, units that the commission closes, the Voting seal |
//! | `counting` | units that never opened, totals, tables, the archive; in version 3, corrections after a total |
//! | `majority` | a separate ledger with one seat, won by more than half of the votes |
//! | `limits` | a ledger that is too large to store in a file |
//! | `room` | another such ledger, for the number of remarks and cases that one author may make |
//! | `definitions` | small ledgers that end with a definition part; a version 1 ledger that rejects the new formats |

mod closing;
mod counting;
mod definitions;
mod founding;
mod limits;
mod majority;
mod rolls;
mod room;
mod voting;

pub use definitions::ledgers;
use tamga_ledger::kinds::Code;

use crate::prelude::*;
use tamga_ledger::definition::part_digest;
use tamga_test_election::bodies::balanced_counters as counters;

pub const OPENS_MS: u64 = NOON_MS + 100_000;
pub const CLOSES_MS: u64 = NOON_MS + 2_000_000;
/// Each station's number, kind and constituency. Stations 5 and 6 never open.
const PLACES: [(u32, u8, u32); 6] = [(1, 0, 1), (2, 0, 1), (3, 0, 2), (4, 1, 0), (5, 0, 2), (6, 2, 0)];

impl Day {
    /// Builds the election day under rules version 2.
    pub fn version_2() -> Self {
        Self::under(2)
    }

    /// Builds the same day under version 3, adding the records that this version refuses after the polls close.
    pub fn version_3() -> Self {
        Self::under(3)
    }

    fn under(rules: u32) -> Self {
        let parts = parts_with(&PLACES);
        let mut day = Self::founded(election_with(rules, &parts));
        founding::run(&mut day, &parts);
        rolls::run(&mut day);
        voting::run(&mut day);
        closing::run(&mut day);
        counting::run(&mut day);
        day.checked()
    }

    /// Builds an election with one seat per constituency, won by a majority.
    pub fn majority() -> Self {
        majority::run().checked()
    }

    /// Builds a ledger with the maximum numbers of releases and of voters on several rolls. It is too large to store.
    pub fn at_the_limits() -> Self {
        limits::run().checked()
    }

    /// Builds a ledger in which single authors make more remarks and cases than version 3 allows. It is too large to
    /// store.
    pub fn crowded(rules: u32) -> Self {
        room::run(rules).checked()
    }

    /// Checks that a leaf has the expected time.
    fn is_at(&mut self, leaf: u64, due_ms: u64) {
        let time_ms = Entry::from_bytes(&self.world.leaves[leaf as usize].entry).unwrap().time_ms;
        if time_ms != due_ms {
            self.surprises.push(format!("leaf {leaf} is at {time_ms}, and not at {due_ms}"));
        }
    }
}

/// Returns an election in which counts may be shown as soon as the stations close, from two ballots upwards.
fn election_2(parts: &[DefinitionPart]) -> Election {
    Election {
        rules_version: 2,
        title: title("version 2"),
        parts: parts.iter().map(|part| part_digest(&part.to_bytes())).collect(),
        embargo_ms: CLOSES_MS,
        cell_papers_min: 2,
        ..election_1()
    }
}

/// Returns the same election under the given rules version.
fn election_with(rules_version: u32, parts: &[DefinitionPart]) -> Election {
    Election { rules_version, title: title(&format!("version {rules_version}")), ..election_2(parts) }
}

/// Returns the usual definition, but with these stations.
fn parts_with(places: &[(u32, u8, u32)]) -> Vec<DefinitionPart> {
    ElectionSettings { stations: places.to_vec(), opens_ms: OPENS_MS, closes_ms: CLOSES_MS, ..founding(3) }.parts()
}

fn report(phase: Phase, list_total: u32, counters: Counters) -> StationPhase {
    StationPhase {
        phase: phase.code(),
        list_total,
        counters,
        seals: vec!["A-1".to_owned()],
        equipment: vec![],
        roles: vec![],
        checkpoint_size_seen: 0,
        protocol_digest: Maybe(None),
    }
}

fn act(number: &str, effect: ActEffect) -> LegalAct {
    LegalAct {
        number: number.to_owned(),
        date: "2025-11-30".to_owned(),
        issuer: Issuer::Central.code(),
        issuer_number: 0,
        effect,
        effective_ms: 0,
        final_act: Code::TRUE,
        document: Digest([6; 32]),
    }
}

fn statement(topic: u8, subject: Option<u8>, text: &str) -> Statement {
    Statement {
        topic: Code::from_number(topic),
        subject: Maybe(subject.map(|byte| Digest([byte; 32]))),
        text: text.to_owned(),
    }
}
