//! Arguments of `tamga analyse`.

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct AnalyseArgs {}
