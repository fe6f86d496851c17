//! The check that the node keeps no confidential bodies for longer than the founders signed.

use tamga_node::config::Config;
use tamga_node::erase::{not_erased, read_retention};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_store::RetentionStage;
use tamga_words::say;

use super::CheckResult;
use crate::commands::retention::{advise_confirming, describe};

const NAME: &str = "retention";

/// Returns `None` until there is something to report. Other checks report a folder that cannot be read.
pub(super) fn check(config: &Config) -> Option<CheckResult> {
    let stage = read_retention(&OsDisk, &config.data_dir, SystemClock.now_ms()).ok()?;
    let language = crate::language();
    let found = describe(&stage, language);
    Some(match stage {
        RetentionStage::Kept { ends_ms: None } => return None,
        RetentionStage::Unconfirmed => CheckResult::to_do(NAME, found, advise_confirming(language)),
        RetentionStage::Due { .. } => {
            let todo = language.say(
                "a running node erases them once a majority of the nodes runs; if too few are left, run \
                 `tamga-node erase` with and without --shares, or delete the data folder",
            );
            CheckResult::to_do(NAME, found, todo)
        }
        RetentionStage::Erased => match not_erased(&OsDisk, &config.data_dir).first() {
            Some(path) => {
                let path = path.display();
                let found = say!(language, "{path} may still have confidential bodies", path);
                CheckResult::to_do(
                    NAME,
                    found,
                    language.say("delete that folder, or hand it to the court that needs it"),
                )
            }
            None => CheckResult::well(NAME, found),
        },
        RetentionStage::Kept { .. }
        | RetentionStage::Ordered { .. }
        | RetentionStage::Held { .. }
        | RetentionStage::Withheld { .. } => CheckResult::well(NAME, found),
    })
}
