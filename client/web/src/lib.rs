//! Building blocks for pages that a program serves to a browser on the same machine, and for services behind TLS. This
//! crate knows nothing about elections.
//!
//! The station, the registry, the enrolment service and the commission's console are all made from them.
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
//! | `tls` | one-shot requests to a TLS service |
//! | `admin` | a service's `/healthz`, `/readyz` and `/metrics` |

pub mod admin;
mod advice;
mod field;
mod form;
mod guard;
mod language;
mod layout;
mod server;
pub mod tls;

pub use advice::remove_option_advice;
pub use field::FormField;
pub use form::FormData;
pub use guard::{hand_over, read_cookie, tokens_match};
pub use language::first_language;
pub use language::{PageLanguage, language_code, redirect, url};
pub use layout::language_name;
pub use layout::{Layout, error_notice, notice, script, stylesheet};
pub use server::kit_routes;
pub use server::{LocalServer, ServerHandle};
