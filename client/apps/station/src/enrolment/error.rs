//! The errors of the enrolment steps that also use the desk.

use crate::DeskError;

/// The reason a desk could not be set up, or a member's key could not be replaced.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("enrolment")]
pub(super) enum SetupError {
    /// A step of enrolment failed.
    #[error(transparent)]
    Enrolment(#[from] tamga_enrolment::EnrolmentError),
    /// The desk could not be opened, or could not store a record.
    #[error(transparent)]
    Desk(#[from] DeskError),
}
