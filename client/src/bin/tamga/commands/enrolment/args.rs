//! Arguments of `tamga enrolment`.

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct EnrolmentArgs {}
