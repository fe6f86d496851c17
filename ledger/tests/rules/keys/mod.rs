//! The holders of keys, and the signatures that each record needs.

pub(crate) mod carry_over;
pub(crate) mod delegation;
pub(crate) mod evidence;
pub(crate) mod replacements;
pub(crate) mod seats;
pub(crate) mod signatures;
pub(crate) mod territories;
