//! Keeps a mistake in the log filter from silencing the node.

use tamga_node::config::Log;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::LevelFilter;

/// Returns the level that a filter sets for all modules. `tracing` takes any other bare word for a module's name, and
/// then logs only that module.
fn find_default_level(filter: &str) -> Option<LevelFilter> {
    filter.rsplit(',').filter(|directive| !directive.is_empty()).find_map(|directive| directive.parse().ok())
}

/// Says what is wrong with a filter that is invalid, or that logs nothing of the node's own.
pub(crate) fn check(filter: &str) -> Result<(), String> {
    EnvFilter::try_new(filter).map_err(|error| format!("{filter:?} is invalid, so the default is used: {error}"))?;
    let has_level = find_default_level(filter).is_some_and(|level| level != LevelFilter::OFF);
    if has_level || filter.split(',').any(|directive| directive.starts_with("tamga")) {
        return Ok(());
    }
    Err(format!("{filter:?} does not turn logging on: start it with error, warn, info or debug"))
}

/// Builds a filter. An invalid one is replaced by the default, and one without a level still lets warnings through.
pub(crate) fn build(filter: &str) -> EnvFilter {
    let level = if find_default_level(filter).is_some() { "" } else { "warn," };
    EnvFilter::try_new(format!("{level}{filter}")).unwrap_or_else(|_| EnvFilter::new(Log::default().filter))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filter_that_would_silence_the_node_is_reported_and_only_off_is_obeyed() {
        for (filter, is_reported, level) in [
            ("warning", true, "warn"),
            ("", true, "warn"),
            ("openraft=debug", true, "warn"),
            ("tamga_node=loud", true, "info"),
            ("off", true, "off"),
            ("tamga_node=debug", false, "warn"),
            ("error,openraft=off", false, "error"),
        ] {
            assert_eq!(check(filter).is_err(), is_reported, "{filter}");
            assert_eq!(find_default_level(&build(filter).to_string()), level.parse().ok(), "{filter}");
        }
    }
}
