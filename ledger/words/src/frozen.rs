//! The original English wording of texts that programs compare: JSON fields, a node's responses and stored reasons.
//!
//! The source code has the wording that people read. `frozen.po` has the original of each text that was reworded.

use crate::catalogue::Entry;
use crate::{Language, Message, ToMessage, errors};
use serde::{Serialize as _, Serializer};
use std::cell::Cell;

thread_local! {
    static IS_REQUESTED: Cell<bool> = const { Cell::new(false) };
}

/// Builds a message in its original English wording, without plural forms. Use this for JSON fields that programs
/// compare.
///
/// It affects [`say!`](crate::say!), [`Language::localize`] and [`Language::translate_error`]. It cannot affect
/// [`Language::say`], which is a const function.
pub fn source_english<T>(build: impl FnOnce(Language) -> T) -> T {
    /// A guard that restores the previous setting, even if `build` panics.
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_REQUESTED.set(self.0);
        }
    }
    let _restore = Restore(IS_REQUESTED.replace(true));
    build(Language::En)
}

/// Returns whether a text in `language` is being built inside [`source_english`].
pub(crate) fn is_requested(language: Language) -> bool {
    language == Language::En && IS_REQUESTED.get()
}

/// Returns the original English wording of an error and its causes, or of a message without placeholders. Any other
/// text is returned unchanged.
///
/// ```
/// assert_eq!(tamga_words::frozen_text("a.key: wrong passphrase"), "a.key: the passphrase does not open it");
/// ```
#[must_use]
pub fn frozen_text(error: &(impl ToMessage + ?Sized)) -> String {
    source_english(|english| {
        let message = error.to_message();
        let original = match &message {
            Message::Text(text) => Entry::find("", text).and_then(|entry| entry.frozen),
            _ => None,
        };
        original.map_or_else(|| errors::translate(english, &message), str::to_owned)
    })
}

/// Serialises a field as its [`frozen_text`]. Use it with `#[serde(serialize_with = "…")]`.
///
/// # Errors
/// Returns the serialiser's error.
pub fn serialize<S: Serializer>(error: &impl ToMessage, serializer: S) -> Result<S::Ok, S::Error> {
    frozen_text(error).serialize(serializer)
}

/// Like [`serialize`], for an optional field.
///
/// # Errors
/// Returns the serialiser's error.
pub fn serialize_option<S: Serializer>(error: &Option<impl ToMessage>, serializer: S) -> Result<S::Ok, S::Error> {
    error.as_ref().map(frozen_text).serialize(serializer)
}
