//! The user's choice of columns in a table of voters.

/// Selects the columns of personal numbers and stations, each by one-based number or by heading. In a heading, `*`
/// matches any characters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RollColumns {
    /// The column of personal numbers.
    pub pin: String,
    /// The column of station numbers.
    pub station: String,
}

impl RollColumns {
    /// Returns the same selection as pairs of a role and a column.
    #[must_use]
    pub fn to_choices(&self) -> [(String, String); 2] {
        // A number always selects a column by position, whatever the heading says.
        [("pin", &self.pin), ("station", &self.station)].map(|(role, name)| {
            let column = name.trim().parse::<usize>().map_or_else(|_| name.clone(), |number| format!("#{number}"));
            (role.to_owned(), column)
        })
    }
}
