//! `tamga-node retention` shows when the confidential bodies will be erased, and records the operator's decisions.

use std::path::Path;

use tamga_ledger::store::{Retention, RetentionStage};
use tamga_node::config::Config;
use tamga_node::erase::read_retention;
use tamga_platform::calendar::BishkekTime;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;

use crate::arguments::RetentionArguments;
use crate::{FAILED, Failure, MISUSED, failure};

/// The advice for a folder from an earlier release.
pub(crate) const CONFIRM: &str =
    "run `tamga-node retention` with --confirm to let the node erase them, or with --keep to record a court's order";

pub(crate) fn run(path: &Path, decision: &RetentionArguments, json: bool) -> Result<(), Failure> {
    let config = Config::load(&OsDisk, path).map_err(|error| failure(MISUSED)(&error))?;
    let retention = Retention::new(&OsDisk, &config.data_dir);
    let recorded = match decision {
        RetentionArguments { keep: Some(order), .. } => retention.set_order(Some(order)),
        RetentionArguments { release: true, .. } => retention.set_order(None),
        RetentionArguments { confirm: true, .. } => retention.confirm(),
        RetentionArguments { .. } => Ok(()),
    };
    let stage = recorded.and_then(|()| read_retention(&OsDisk, &config.data_dir, SystemClock.now_ms()));
    let stage = stage.map_err(|error| (FAILED, format!("{}: {error}", config.data_dir.display())))?;
    let language = crate::language();
    if json {
        println!("{}", serde_json::to_string_pretty(&stage).unwrap_or_default());
    } else {
        println!("{}", language.translate_error(&describe(&stage)));
        if stage == RetentionStage::Unconfirmed {
            println!("{}", language.translate_error(&CONFIRM));
        }
    }
    Ok(())
}

pub(crate) fn describe(stage: &RetentionStage) -> String {
    let date = |ms: &u64| BishkekTime::new(*ms).date().to_owned();
    match stage {
        RetentionStage::Kept { ends_ms: None } => {
            "the confidential bodies are kept at least until this node has seen the Archive seal".to_owned()
        }
        RetentionStage::Kept { ends_ms: Some(ms) } => format!("the confidential bodies are served until {}", date(ms)),
        RetentionStage::Ordered { order } => format!("the confidential bodies are kept by a court's order: {order}"),
        RetentionStage::Unconfirmed => {
            "the retention period has ended, but this folder from an earlier release still has confidential bodies"
                .to_owned()
        }
        RetentionStage::Withheld { erase_ms } => {
            format!("the confidential bodies are no longer served, and will be erased on {}", date(erase_ms))
        }
        RetentionStage::Due { erase_ms } => {
            format!("the confidential bodies were due for erasure on {}", date(erase_ms))
        }
        RetentionStage::Erased => "the retention period has ended, and this node has no confidential bodies".to_owned(),
    }
}
