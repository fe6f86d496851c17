//! `tamga-node retention` shows when the confidential bodies will be erased, and records the operator's decisions.

use std::path::Path;
use std::sync::Arc;

use tamga_node::config::Config;
use tamga_node::disclose::disclose;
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

pub(crate) fn run(path: &Path, decision: &RetentionArguments, stations: &[u32], json: bool) -> Result<(), Failure> {
    let config = Config::load(&OsDisk, path).map_err(|error| failure(MISUSED)(&error))?;
    if let Some(folder) = &decision.disclose {
        return copy_for_court(&config, stations, folder, json);
    }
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

fn copy_for_court(config: &Config, stations: &[u32], folder: &Path, json: bool) -> Result<(), Failure> {
    let language = crate::language();
    let bodies = disclose(Arc::new(OsDisk), &config.data_dir, stations, folder);
    let bodies = bodies.map_err(|error| failure(FAILED)(&error))?;
    if bodies == 0 {
        return Err((FAILED, language.say("this node has no confidential bodies of those stations").to_owned()));
    }
    if json {
        println!("{}", serde_json::json!({ "bodies": bodies }));
    } else {
        let folder = folder.display();
        println!("{}", say!(language, "confidential bodies copied to {folder}: {bodies}", folder, bodies));
    }
    Ok(())
}

pub(crate) fn describe(stage: &RetentionStage, language: Language) -> String {
    let format_date = |ms: &u64| BishkekTime::new(*ms).date().to_owned();
    match stage {
        RetentionStage::Kept { ends_ms: None } => {
            language.say("the confidential bodies are kept, because the retention period has not started").to_owned()
        }
        RetentionStage::Kept { ends_ms: Some(ms) } => {
            say!(language, "the confidential bodies are served until {date}", date = format_date(ms))
        }
        RetentionStage::Ordered { order } => {
            say!(language, "the confidential bodies are kept by a court's order: {order}", order)
        }
        RetentionStage::Held { erase_ms } => {
            let date = format_date(erase_ms);
            say!(language, "a disputed identification or two organisations hold the erasure until {date}", date)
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
