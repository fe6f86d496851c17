//! Chooses how the `message!` macro converts a value, based on the value's type.
//!
//! Stable Rust has no specialisation, so each trait is implemented at a different depth of references. Method lookup
//! tries the deepest first: errors, then paths, then anything that implements `Display`.

#![allow(missing_docs, reason = "only the macro names these items")]

use crate::{Message, ToMessage};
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
