//! A refusal together with the field that caused it.

use crate::verdict::{Refusal, RefusalKind};

/// The reason why the rules reject a record. Only the rejection code is part of the verdict; the name of the invalid
/// field just helps the author to find the mistake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Denial {
    pub(crate) refusal: Refusal,
    /// The exact reason, of which `refusal` is the general form.
    pub(crate) exact: RefusalKind,
    /// For [`Refusal::ContentInvalid`], the name of the invalid field in the record's body, as it appears in
    /// docs/tamga.cddl.
    pub(crate) field: Option<&'static str>,
}

impl Denial {
    /// Rejects a record because of the value in `field` of its body.
    pub(crate) const fn field(field: &'static str) -> Self {
        Self { refusal: Refusal::ContentInvalid, exact: RefusalKind::ContentInvalid, field: Some(field) }
    }
}

impl From<Refusal> for Denial {
    fn from(refusal: Refusal) -> Self {
        debug_assert_ne!(refusal, Refusal::ContentInvalid, "an invalid body must name its field");
        Self { refusal, exact: refusal.into(), field: None }
    }
}

impl From<RefusalKind> for Denial {
    fn from(exact: RefusalKind) -> Self {
        Self { refusal: exact.general(), exact, field: None }
    }
}

/// Rejects a record, naming `field` as the invalid field, if `condition` is false.
pub(crate) const fn require(condition: bool, field: &'static str) -> Result<(), Denial> {
    if condition { Ok(()) } else { Err(Denial::field(field)) }
}
