//! Keeps a command's output from replacing a key, or any file of another kind.

use crate::arguments::Command;
use std::fs::File;
use std::io::Read as _;
use tamga_keys::NodeCard;

/// How far into a file its kind is stated.
const START_BYTES: u64 = 128;

/// Fails if the command would write over a file with content that is not one of its earlier outputs.
pub(crate) fn check_output(command: &Command) -> Result<(), String> {
    let (path, mark) = match command {
        Command::Card { out, .. } => (out, NodeCard::FORMAT),
        Command::Doctor { bundle: Some(out), .. } => (out, "report for a maintainer"),
        _ => return Ok(()),
    };
    let mut start = Vec::new();
    let mut read = || File::open(path)?.take(START_BYTES).read_to_end(&mut start);
    if !path.is_file() || matches!(read(), Ok(0)) || String::from_utf8_lossy(&start).contains(mark) {
        return Ok(());
    }
    let what = "already exists, and is not an earlier output of this kind: choose another name, or move it away";
    Err(format!("{} {what}", path.display()))
}
