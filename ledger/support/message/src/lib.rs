//! Error messages as data: a stable code and named arguments.
//!
//! Programs compare an error's code, and `tamga-words` uses it to look up the text that people read. This crate holds
//! no translations, so editing one does not rebuild every crate that defines errors.
//!
//! ```
//! use tamga_message::ToMessage;
//!
//! #[derive(Debug, thiserror::Error, ToMessage)]
//! #[error_code("roll")]
//! enum RollError {
//!     #[error("there is no station {station}")]
//!     UnknownStation { station: String },
//! }
//!
//! let message = RollError::UnknownStation { station: "North/7".to_owned() }.to_message();
//! assert_eq!(message.code(), Some("roll.unknown_station"));
//! assert_eq!(message.to_string(), "there is no station North/7");
//! ```

use std::fmt;

pub mod argument;
pub mod template;

pub use tamga_message_derive::ToMessage;

/// An error message, or one of its arguments. It displays as the English text in the source code.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Message {
    /// A message with a stable code.
    Coded {
        /// The stable error code, such as `roll.unknown_station`.
        code: &'static str,
        /// The English text, with a `{name}` placeholder for each argument.
        template: &'static str,
        /// The value of each placeholder.
        arguments: Vec<(&'static str, Self)>,
    },
    /// Plain text with no error code, such as an already formatted error from the operating system or another process.
    Text(String),
    /// A value that is never translated, such as a path.
    Verbatim(String),
}

impl Message {
    /// Returns the message's stable error code, or `None` for plain text.
    #[must_use]
    pub const fn code(&self) -> Option<&'static str> {
        match self {
            Self::Coded { code, .. } => Some(code),
            Self::Text(_) | Self::Verbatim(_) => None,
        }
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Coded { template, arguments, .. } => {
                let values: Vec<_> = arguments.iter().map(|(name, value)| (*name, value as _)).collect();
                f.write_str(&template::fill(template, &values))
            }
            Self::Text(text) | Self::Verbatim(text) => f.write_str(text),
        }
    }
}

/// An error that can be translated. Derive this trait alongside `thiserror::Error`.
pub trait ToMessage {
    /// Returns the error's code and arguments.
    fn to_message(&self) -> Message;
}

impl ToMessage for Message {
    fn to_message(&self) -> Message {
        self.clone()
    }
}

impl<T: ToMessage + ?Sized> ToMessage for &T {
    fn to_message(&self) -> Message {
        T::to_message(self)
    }
}

impl<T: ToMessage + ?Sized> ToMessage for Box<T> {
    fn to_message(&self) -> Message {
        T::to_message(self)
    }
}

macro_rules! impl_for_text {
    ($($text:ty),*) => {$(
        impl ToMessage for $text {
            fn to_message(&self) -> Message {
                Message::Text(self.to_string())
            }
        }
    )*};
}

impl_for_text!(str, String, std::io::Error);

/// Converts any displayable value into a [`Message`]. If the value implements [`ToMessage`], its error code is
/// preserved.
#[macro_export]
macro_rules! message {
    ($value:expr) => {{
        #[allow(unused_imports, reason = "the value's type selects one of these")]
        use $crate::argument::{FromDisplay as _, FromError as _, FromPath as _};
        (&&&$crate::argument::Argument(&$value)).convert()
    }};
}
