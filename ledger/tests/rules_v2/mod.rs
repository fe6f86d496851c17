//! Scenarios for rules versions 2 and 3 (docs/reference/RULES.md §16, §17). Each quotes the guarantee that the previous
//! version broke.
//!
//! | file | covers |
//! |---|---|
//! | `forms` | a version 1 ledger rejects the record formats of version 2 |
//! | `time` | a clock that was wrong |
//! | `backdated` | the audit tells a backdated entry from a corrected clock |
//! | `secrecy` | rejected records that admission must keep out of the ledger |
//! | `unseen` | what the audit checks of stubs and of identifications without a body |
//! | `rolls` | the roll is sealed before voting; late additions; voters on several rolls |
//! | `hours` | opening and closing hours, and acts that extend them |
//! | `units` | a unit resumes after its close; the commission closes a unit |
//! | `seals` | the Voting seal with its units, and what stays open after the Archive seal |
//! | `totals` | which counts are required after the Voting seal |
//! | `corrections` | version 3: hand protocols that are corrected after a nationwide total was opened |
//! | `tables` | version 3: what a summary table may say of units that it leaves out |
//! | `authors` | version 3: one author cannot use up the limits on remarks and cases |
//! | `statements` | releases and statements |
//! | `majority` | more than half of the votes, or a second round |

use tamga_test_election as kit;

mod advisory;
mod authors;
mod backdated;
mod corrections;
mod forms;
mod hours;
mod majority;
mod rolls;
mod seals;
mod secrecy;
mod statements;
mod tables;
mod time;
mod totals;
mod units;
mod unseen;

use kit::World;

use crate::verdicts::flagged;

/// Checks the invariants at the end of a scenario: an auditor, with or without confidential bodies, finds the same
/// verdicts and roots, and a node that restarts from its saved state has exactly the same state.
fn check_story(world: &World) {
    (1..3).for_each(|seed| kit::disk_index::judge_again(world, seed));
    crate::rules_v4::check_story(world);
}
