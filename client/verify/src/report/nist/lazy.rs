//! JSON objects whose long arrays are produced while they are written. A national report has millions of objects.

use serde::ser::{Serialize, SerializeMap as _, Serializer};
use serde_json::Value;
use std::cell::RefCell;

/// A JSON object that can be serialised once.
pub(super) struct LazyObject<'a> {
    fields: Value,
    arrays: Vec<(&'static str, LazyArray<'a>)>,
}

struct LazyArray<'a>(RefCell<Box<dyn Iterator<Item = LazyObject<'a>> + 'a>>);

impl<'a> LazyObject<'a> {
    /// Creates an object with the fields of the object `fields`.
    pub(super) const fn new(fields: Value) -> Self {
        Self { fields, arrays: Vec::new() }
    }

    /// Adds an array after the other fields.
    pub(super) fn with_array(mut self, name: &'static str, items: impl Iterator<Item = Self> + 'a) -> Self {
        self.arrays.push((name, LazyArray(RefCell::new(Box::new(items)))));
        self
    }
}

impl Serialize for LazyObject<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut object = serializer.serialize_map(None)?;
        for (name, value) in self.fields.as_object().into_iter().flatten() {
            object.serialize_entry(name, value)?;
        }
        for (name, array) in &self.arrays {
            object.serialize_entry(name, array)?;
        }
        object.end()
    }
}

impl Serialize for LazyArray<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(&mut *self.0.borrow_mut())
    }
}
