//! Building blocks for pages that a program serves to a browser on the same machine.
//!
//! The station's pages, its enrolment and the commission's console are all made from them.
//!
//! | module | purpose |
//! |---|---|
//! | `server` | [`LocalServer`]: listens on loopback, and serves whichever pages are mounted |
//! | `guard` | access control: requires this machine, this run's token, and these pages as the origin |
//! | `language` | [`PageLanguage`]: the language code with which every page's path begins |
//! | `layout` | [`Layout`]: the header, the navigation and the language switch |
//! | `form` | [`FormData`]: a submitted form's values, and the errors found in them |
//! | `multipart` | parses forms that contain files |
//! | `field` | [`FormField`]: an input with its label, and its error beside it |

mod field;
mod form;
pub(super) mod guard;
mod language;
mod layout;
mod multipart;
mod server;

pub use field::FormField;
pub use form::FormData;
pub use language::{PageLanguage, language_code, redirect, url};
pub use layout::{Layout, error_notice, notice, script, stylesheet};
pub use server::{LocalServer, ServerHandle};
