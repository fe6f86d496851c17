//! Checks the derived messages against the `Display` implementation that `thiserror` derives from the same attributes.

use std::path::PathBuf;
use tamga_message::{Message, ToMessage};

const SIZE_MAX: u32 = 9;

#[derive(Debug, thiserror::Error, ToMessage)]
#[error_code("inner")]
#[error("byte {0:02x} is invalid")]
struct Inner(u8);

#[derive(Debug, thiserror::Error, ToMessage)]
#[error_code("outer")]
enum Outer {
    #[error("nothing there")]
    NotFound,
    #[error("{path}: {source}")]
    File { path: PathBuf, source: Inner },
    #[error("{size} is over {SIZE_MAX}, by {excess}", excess = .size - SIZE_MAX)]
    TooLarge { size: u32 },
    #[error("from {} to {}, {} in total", .0.0, .0.1, u32::abs_diff(.0.0, .0.1))]
    Range((u32, u32)),
    #[error(transparent)]
    Wrapped(Inner),
    #[error(transparent)]
    Foreign(std::num::ParseIntError),
}

#[test]
fn a_message_has_its_code_and_displays_like_the_error() {
    let cases = [
        (Outer::NotFound, Some("outer.not_found")),
        (Outer::File { path: "a {source}".into(), source: Inner(7) }, Some("outer.file")),
        (Outer::TooLarge { size: 12 }, Some("outer.too_large")),
        (Outer::Range((3, 5)), Some("outer.range")),
        (Outer::Wrapped(Inner(255)), Some("inner")),
        (Outer::Foreign("x".parse::<u8>().unwrap_err()), None),
    ];
    for (error, code) in cases {
        assert_eq!(error.to_message().code(), code);
        assert_eq!(error.to_message().to_string(), error.to_string());
    }
}

#[test]
fn a_cause_keeps_its_code_and_a_path_is_verbatim() {
    let message = Outer::File { path: "nothing there".into(), source: Inner(7) }.to_message();
    let Message::Coded { arguments, .. } = message else { panic!("no code") };
    assert_eq!(arguments[0], ("path", Message::Verbatim("nothing there".to_owned())));
    assert_eq!(arguments[1].1.code(), Some("inner"));
}
