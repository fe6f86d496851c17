//! Planted bugs: deliberate bugs in production code that a simulation must find.
//!
//! They require the `planted-bugs` feature, which no production build enables. Without it, [`is`] is the constant
//! `false` and the code that it guards is compiled out.

#[cfg(feature = "planted-bugs")]
static CHOSEN: std::sync::RwLock<Option<String>> = std::sync::RwLock::new(None);

/// Enables one planted bug (a deliberate bug that a simulation must find) for this process, or none if `name` is
/// `None`.
#[cfg(feature = "planted-bugs")]
pub fn choose(name: Option<&str>) {
    *CHOSEN.write().unwrap_or_else(std::sync::PoisonError::into_inner) = name.map(str::to_owned);
}

#[cfg(feature = "planted-bugs")]
thread_local! {
    static CHOSEN_FOR_THREAD: std::cell::RefCell<Vec<&'static str>> = const { std::cell::RefCell::new(Vec::new()) };
}

/// Enables exactly these planted bugs for the current thread, in addition to the one chosen for the process.
#[cfg(feature = "planted-bugs")]
pub fn choose_for_thread(names: Vec<&'static str>) {
    CHOSEN_FOR_THREAD.set(names);
}

/// Returns whether the deliberately planted bug `name` is enabled.
#[cfg(feature = "planted-bugs")]
#[must_use]
pub fn is(name: &str) -> bool {
    CHOSEN_FOR_THREAD.with_borrow(|names| names.contains(&name))
        || CHOSEN.read().unwrap_or_else(std::sync::PoisonError::into_inner).as_deref() == Some(name)
}

/// Returns whether the deliberately planted bug `name` is enabled. Always `false` without the `planted-bugs` feature.
#[cfg(not(feature = "planted-bugs"))]
#[must_use]
pub const fn is(_name: &str) -> bool {
    false
}
