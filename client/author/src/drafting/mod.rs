//! The rules for drafting records, shared by every front end.
//!
//! [`author`](crate::author) encodes whatever it is given. This module decides what may be drafted: it catches mistakes
//! that the ledger would record permanently, and keeps counts secret until they may be shown. It never writes a file or
//! prints, and the caller supplies the time.
//!
//! | task | start with |
//! |---|---|
//! | ask a node for a sequence number and the expected verdict | [`preview_draft`] |
//! | commit a scanner's next batch | [`NextBatch`] |
//! | open a unit's count | [`open_unit_count`] |
//! | check the numbers typed in for a protocol | [`order_lines`], [`counts_to_show`], [`collect_hidden_counts`] |
//! | record a legal act | [`ActType`], [`draft_acts`], [`review()`] |
//! | file or decide a case | [`CaseRequest`] |
//! | register keys | [`check_key_requests`] |
//! | add up a territory's protocols | [`draft_territorial_table`] |
//! | seal a stage | [`check_seal_allowed`], [`draft_stage_seal`] |
//! | join a quorum's statement | [`draft_quorum_statement`] |
//! | amend the voter rolls | [`diff_rolls`], [`check_voters_on_one_roll`] |

mod act_types;
mod acts;
mod batch;
mod cases;
mod error;
mod keys;
mod opening;
pub mod paper_audit;
mod preview;
mod protocol;
mod quorum;
mod review;
mod roll;
mod seal;
mod table;

pub use act_types::{ActField, ActScopes, ActType, ActValues, Cosigners, FieldKind};
pub use acts::{ActNumberError, ActRequest, check_act_is_new, draft_acts, extension_end_ms, parse_act_number};
pub use batch::{BatchInput, NextBatch};
pub use cases::CaseRequest;
pub use error::{DraftError, PartProblem};
pub use keys::{KeyRequestProblem, check_key_requests};
pub use opening::{check_embargo_ended, open_unit_count};
pub use preview::{PreviewRequest, discloses_counts, is_permanent_refusal, preview_draft};
pub use protocol::{check_member_roles, collect_hidden_counts, counts_to_show, order_lines};
pub use quorum::{check_retention_can_start, draft_quorum_statement};
pub use review::{ActRefusal, ActWarning, Review, review};
pub use roll::{check_voters_on_one_roll, diff_rolls};
pub use seal::{check_seal_allowed, describe_prerequisite, draft_stage_seal};
pub use table::draft_territorial_table;
