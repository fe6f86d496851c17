//! Options of `tamga start`.

use clap::Args;

#[derive(Debug, Args)]
pub struct StartOptions {
    /// The port on this machine; 0 picks a free one.
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub port: u16,
}
