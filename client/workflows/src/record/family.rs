//! Distinguishes `tamga record` from its older names, whose JSON output differs.

/// The name under which `tamga record` was invoked. Its older names, such as `tamga day`, keep their original JSON
/// fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CommandFamily {
    Record,
    Day,
    Act,
    Case,
    Governance,
}

impl CommandFamily {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Record => "record",
            Self::Day => "day",
            Self::Act => "act",
            Self::Case => "case",
            Self::Governance => "governance",
        }
    }

    /// Returns whether this command's JSON output includes a translated description of the record, along with warnings
    /// for the members. Other commands output an English `decision` field instead.
    pub(super) const fn has_translated_json(self) -> bool {
        matches!(self, Self::Record | Self::Day)
    }
}
