//! Remembers the source that a command opened last, so that the message about a failed check can name it.

use std::sync::{Arc, Mutex, PoisonError};
use tamga_verify::source::Source;
use tamga_words::{Language, say};

static LAST_OPENED: Mutex<Option<Arc<dyn Source>>> = Mutex::new(None);

pub(super) fn remember_source(source: &Arc<dyn Source>) {
    *LAST_OPENED.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::clone(source));
}

/// Returns the address or folder that the command has read a ledger from, if any.
pub(super) fn last_source_name() -> Option<String> {
    LAST_OPENED.lock().unwrap_or_else(PoisonError::into_inner).as_ref().map(|source| source.name().to_owned())
}

/// Says what to do about a ledger that could not be checked. Returns `None` if the command has not read one.
pub fn suggest_other_source(language: Language) -> Option<String> {
    let place = last_source_name()?;
    Some(say!(
        language,
        "This accuses nobody. The source was {place}: try again later, or use another node, mirror or copy.",
        place
    ))
}
