//! Chooses how the `message!` macro converts a value, based on the value's type.
//!
//! Stable Rust has no specialisation, so each trait is implemented at a different depth of references. Method lookup
//! tries the deepest first: errors, then paths, then anything that implements `Display`.

#![allow(missing_docs, reason = "only the macro names these items")]

use crate::{Message, ToMessage};
use std::borrow::Cow;
use std::fmt::Display;
use std::path::{self, Path, PathBuf};

pub struct Argument<'a, T: ?Sized>(pub &'a T);

pub trait FromError {
    fn convert(&self) -> Message;
}

impl<T: ToMessage + ?Sized> FromError for &&Argument<'_, T> {
    fn convert(&self) -> Message {
        self.0.to_message()
    }
}

pub trait FromPath {
    fn convert(&self) -> Message;
}

impl<T: PathText + ?Sized> FromPath for &Argument<'_, T> {
    fn convert(&self) -> Message {
        Message::Verbatim(self.0.path_text())
    }
}

pub trait FromDisplay {
    fn convert(&self) -> Message;
}

impl<T: Display + ?Sized> FromDisplay for Argument<'_, T> {
    fn convert(&self) -> Message {
        Message::Text(self.0.to_string())
    }
}

pub trait PathText {
    fn path_text(&self) -> String;
}

impl PathText for Path {
    fn path_text(&self) -> String {
        self.display().to_string()
    }
}

impl PathText for PathBuf {
    fn path_text(&self) -> String {
        self.display().to_string()
    }
}

impl PathText for path::Display<'_> {
    fn path_text(&self) -> String {
        self.to_string()
    }
}

impl<T: PathText + ?Sized> PathText for &T {
    fn path_text(&self) -> String {
        T::path_text(self)
    }
}

/// A value that may fill the placeholder `{station}`. A number may not, because it can be another station's code.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot name a station for people",
    note = "use `Definition::station_code`, or a name from `tamga_labels`"
)]
pub trait StationName: Display {}

impl StationName for str {}
impl StationName for String {}
impl StationName for Cow<'_, str> {}
impl<T: StationName + ?Sized> StationName for &T {}

/// Returns its argument. The macros call it for `{station}`, so that a station's number in records does not compile.
pub const fn require_station_name<T: StationName>(name: &T) -> &dyn Display {
    name
}
