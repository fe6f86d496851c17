//! Pairs each [`View`] with its [`Supplement`].
//!
//! `View` cannot gain fields, because other programs construct it. Whoever computes or loads a view therefore registers
//! its supplement here, and whoever shows the view looks it up.

use std::sync::{Arc, Weak};

use parking_lot::Mutex;

use super::{Supplement, View};

/// Maps each `View` that is still in use to its additional figures (`Supplement`). A node or mirror has one such map.
#[derive(Debug, Default)]
pub struct Supplements(Mutex<Vec<(Weak<View>, Arc<Supplement>)>>);

impl Supplements {
    /// Stores the supplement for `view`, and drops the supplements of views that no longer exist.
    pub fn attach(&self, view: &Arc<View>, supplement: Arc<Supplement>) {
        let mut entries = self.0.lock();
        entries.retain(|(known, _)| known.strong_count() > 0);
        entries.push((Arc::downgrade(view), supplement));
    }

    /// Returns the supplement registered for `view`, or an empty one if there is none. The lookup is by pointer, so a
    /// deep copy of a view does not share the original's supplement.
    #[must_use]
    pub fn get(&self, view: &Arc<View>) -> Arc<Supplement> {
        // A `Weak` keeps its allocation alive, so no other view can have the same address.
        let entries = self.0.lock();
        let found = entries.iter().rev().find(|(known, _)| std::ptr::eq(known.as_ptr(), Arc::as_ptr(view)));
        found.map(|(_, supplement)| Arc::clone(supplement)).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::state::State;

    use super::*;
    use crate::view::Views;

    #[test]
    fn a_supplement_lives_as_long_as_its_view() {
        let views = Views::default();
        let first = views.compute(&State::empty());
        let supplement = Arc::downgrade(&views.supplements().get(&first));
        drop(views.compute(&State::empty()));
        assert!(supplement.upgrade().is_some());
        drop(first);
        drop(views.compute(&State::empty()));
        assert!(supplement.upgrade().is_none());
    }
}
