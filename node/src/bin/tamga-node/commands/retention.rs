//! `tamga-node retention` shows when the confidential bodies will be erased, and records the operator's decisions.

use std::path::Path;

use tamga_node::config::Config;
use tamga_node::erase::read_retention;
use tamga_platform::calendar::BishkekTime;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_store::{Retention, RetentionStage};
use tamga_words::{Language, say};

use crate::arguments::RetentionArguments;
use crate::{FAILED, Failure, MISUSED, failure};

/// Returns the advice for a folder from an earlier release.
pub(crate) const fn advise_confirming(language: Language) -> &'static str {
    language.say(
        "run `tamga-node retention` with --confirm to let the node erase them, or with --keep to record a \
         court's order",
    )
}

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
        println!("{}", describe(&stage, language));
        if stage == RetentionStage::Unconfirmed {
            println!("{}", advise_confirming(language));
        }
    }
    Ok(())
}

pub(crate) fn describe(stage: &RetentionStage, language: Language) -> String {
    let format_date = |ms: &u64| BishkekTime::new(*ms).date().to_owned();
    match stage {
        RetentionStage::Kept { ends_ms: None } => {
            language.say("the confidential bodies are kept at least until the Archive seal").to_owned()
        }
        RetentionStage::Kept { ends_ms: Some(ms) } => {
            say!(language, "the confidential bodies are served until {date}", date = format_date(ms))
        }
        RetentionStage::Ordered { order } => {
            say!(language, "the confidential bodies are kept by a court's order: {order}", order)
        }
        RetentionStage::Unconfirmed => language
            .say("the retention period is over, but this folder of an earlier release still has confidential bodies")
            .to_owned(),
        RetentionStage::Withheld { erase_ms } => {
            let date = format_date(erase_ms);
            say!(language, "the confidential bodies are no longer served, and will be erased on {date}", date)
        }
        RetentionStage::Due { erase_ms } => {
            say!(language, "the confidential bodies were due for erasure on {date}", date = format_date(erase_ms))
        }
        RetentionStage::Erased => {
            language.say("the retention period is over, and this node has no confidential bodies").to_owned()
        }
    }
}
