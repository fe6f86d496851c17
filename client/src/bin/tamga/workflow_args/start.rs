//! Arguments of `tamga start`.

use super::convert;
use clap::Args;
use tamga_office::start::options::StartOptions;

#[derive(Debug, Args)]
pub(crate) struct StartArgs {
    /// The port on this machine; 0 picks a free one.
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    port: u16,
}

convert!(struct StartArgs => StartOptions { port });
