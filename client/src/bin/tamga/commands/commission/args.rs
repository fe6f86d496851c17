//! Arguments of `tamga commission`.

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct CommissionArgs {}
