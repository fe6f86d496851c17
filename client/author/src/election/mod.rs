//! Reads and validates the files in which a commission defines an election. See docs/guides/election-files.md for the
//! format.
//!
//! ```text
//! election.toml ─┬─ include: lists of constituencies and stations
//!                └─ forms                ─► ElectionPlan ─► definition parts, genesis plan (author)
//! ```
//!
//! | file | purpose |
//! |---|---|
//! | `plan` | [`ElectionPlan`]: settings, lists and forms combined, ready for the ledger |
//! | `file` | [`ElectionFile`]: the contents of the files |
//! | `main_file` | the main file's settings, without the lists |
//! | `law`, `law_values` | the legal choices of rules version 4, and their spelling |
//! | `extras` | territories, units without a scanner, and the order of registration |
//! | `limits` | the stations' seats, desks and ceilings of rules version 5 |
//! | `placeholders` | the examples that a real election must replace |
//! | `parallel` | the settings of an unofficial parallel count |
//! | `assembly` | assembles those into definition parts; warnings about legal choices |
//! | `result_settings`, `result_settings_description` | ledgers of protocols, counting rules, labels and links |
//! | `law_description` | [`describe_choices`], [`describe_extras`]: the same in plain language |
//! | `checks` | consistency checks between the settings and the lists |
//! | `dry_run` | a dry run against the ledger's rules, before anyone signs |
//! | `follows` | [`Follows`]: a successor's reference to the ledger that it succeeds |
//! | `successor` | [`define_successor`]: completes a correction or a repeat election; keys and differences |
//! | `second_round` | [`second_round`]: generates a second round's files from the first round's ledger |
//! | `another_day` | [`on_another_day`]: moves a built-in definition to the day of a rehearsal |
//! | `genesis_values` | [`GenesisValues`]: compares the values that a definition, a plan and a draft share |
//! | `lists` | constituencies with their candidates; stations, singly or in groups |
//! | `hours`, `instant` | converts local voting hours to UTC |
//! | `numbers` | parses ranges such as `1-2492` |
//! | `form` | [`FormFile`]: a protocol form with its control relations |
//! | `form_lines` | works out what the lines of a form count |
//! | `sources` | [`DefinitionSource`]: loads included files |
//! | `shipped` | the built-in forms and elections |

mod another_day;
mod assembly;
mod checks;
mod dry_run;
mod extras;
mod file;
mod follows;
mod form;
pub mod form_lines;
mod genesis_values;
mod hours;
mod instant;
mod law;
mod law_description;
mod law_values;
mod limits;
mod lists;
mod main_file;
mod numbers;
mod parallel;
mod placeholders;
mod plan;
mod result_settings;
mod result_settings_description;
mod second_round;
mod shipped;
mod sources;
mod successor;

pub use another_day::{AnotherDay, on_another_day};
pub(crate) use assembly::is_rehearsal_form;
pub use file::{ElectionFile, REHEARSAL_TITLES, Rules};
pub use follows::Follows;
pub use form::{FORM_LINES_MAX, FormFile, NamedRelation};
pub use genesis_values::{Contradiction, GenesisField, GenesisValues};
pub use hours::PollingHours;
pub use instant::{offset_minutes as parse_utc_offset, time_of_day as parse_time_of_day};
pub use law_description::{describe_choices, describe_extras};
pub use lists::{NotOnBallot, STATIONS_MAX, has_lost_letters};
pub(crate) use main_file::UNSTATED_RULES;
pub use placeholders::{Placeholder, is_whole_country};
pub use plan::ElectionPlan;
pub use second_round::write::{quoted as format_toml_text, title as format_toml_title};
pub use second_round::{Discrepancy, SecondRound, SecondRoundDecree, SecondRoundError, discrepancies, second_round};
pub use second_round::{later_discrepancy, write_territory};
pub use shipped::{ShippedElection, ShippedForm, shipped_election, shipped_elections, shipped_form, shipped_forms};
pub use sources::{DefinitionFiles, DefinitionFolder, DefinitionSource};
pub use successor::{
    GeneratedFile, ProvenCorrection, SuccessorError, define_successor, describe_differences, describe_lost_keys,
    find_correction, imposed_keys,
};
