//! Keeps a long-running service up to date with the keys in the ledger.

use super::error::describe_verify_error;
use super::session::Session;
use super::source::open_each_source;
use std::sync::Arc;
use std::thread;
use std::time::Duration;
use tamga_ledger::ids::ElectionId;
use tamga_verify::source::{Source, SourceError};
use tamga_verify::verify::{VerifiedSource, VerifyError};
use tamga_words::say;

/// Resolves each of `places` to its addresses, and opens each address as a separate source.
pub(crate) fn open_sources(places: &[String], session: &Session) -> Result<Vec<Arc<dyn Source>>, SourceError> {
    let opened = places.iter().map(|place| open_each_source(place, session)).collect::<Result<Vec<_>, _>>()?;
    Ok(opened.concat())
}

/// Opens and verifies the source `first`. If that fails, falls back to each of `others` in order. If all of them fail,
/// returns the error from `first`.
pub(crate) fn verify_any_source<'a>(
    first: &'a dyn Source,
    others: &'a [Arc<dyn Source>],
    election: &ElectionId,
) -> Result<VerifiedSource<'a>, VerifyError> {
    VerifiedSource::open(first, election)
        .or_else(|error| others.iter().find_map(|source| VerifiedSource::open(&**source, election).ok()).ok_or(error))
}

/// Polls the sources until the program ends, and reports when one fails or recovers. Each source has its own thread, so
/// that a node that hangs, lags or lies cannot hold back a record.
///
/// `update` applies the records from a given leaf on, and returns the leaf to continue from.
pub(crate) fn follow_sources(
    sources: Vec<Arc<dyn Source>>,
    election: ElectionId,
    interval: Duration,
    session: &Session,
    update: impl Fn(&VerifiedSource<'_>, u64) -> Result<u64, VerifyError> + Clone + Send + 'static,
) {
    for source in sources {
        let session = session.clone();
        let update = update.clone();
        thread::spawn(move || follow_source(&*source, &election, interval, &session, update));
    }
}

fn follow_source(
    source: &dyn Source,
    election: &ElectionId,
    interval: Duration,
    session: &Session,
    update: impl Fn(&VerifiedSource<'_>, u64) -> Result<u64, VerifyError>,
) {
    let language = session.language();
    let mut next_leaf = 0;
    let mut was_failing = false;
    loop {
        let updated = VerifiedSource::open(source, election).and_then(|opened| update(&opened, next_leaf));
        match &updated {
            Ok(_) if was_failing => {
                session.print_notice(&say!(language, "{source} can be read again.", source = source.name()));
            }
            Err(error) if !was_failing => session.print_notice(&say!(
                language,
                "Warning: new keys, revocations and amendments cannot be read from {source}: {reason}",
                source = source.name(),
                reason = describe_verify_error(error, language)
            )),
            _ => {}
        }
        was_failing = updated.is_err();
        next_leaf = updated.unwrap_or(next_leaf);
        thread::sleep(interval);
    }
}
