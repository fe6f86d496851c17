//! The voter roll and its tag keys (docs/guides/registry.md).

pub mod options;
pub mod roll;
pub mod tag_key;

const NAME: &str = "registry";
