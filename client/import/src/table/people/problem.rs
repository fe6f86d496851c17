//! The errors in a table of people.

use crate::election::RowFault;
use tamga_labels::stations::StationError;
use tamga_tables::read::TableError;

/// The reason a table of members cannot be imported.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("member_table")]
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum TableProblem {
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("the table is larger than {megabytes} MB")]
    TooLarge { megabytes: usize },
    #[error("row {line}: “{text}” is not a station number")]
    Station { line: u64, text: String },
    #[error("row {line}: check the station: {fault}")]
    StationCode { line: u64, fault: StationError },
    #[error("row {line}: the name is missing or longer than {letters} letters")]
    Name { line: u64, letters: usize },
    #[error("row {line}: “{text}” is not a role; write chair, deputy chair, secretary or member")]
    Role { line: u64, text: String },
    #[error("row {line}: the phone number is too long")]
    Phone { line: u64 },
    #[error(
        "row {line}: station {station} already has a member with this name; delete a repeated row, or give namesakes \
         their own phone numbers"
    )]
    NameTwice { line: u64, station: String },
    #[error("row {line}: station {station} already has a chair or a secretary in an earlier row")]
    RoleTwice { line: u64, station: String },
    #[error("row {line}: station {station} has more than {max} members")]
    TooManyMembers { line: u64, station: String, max: usize },
    #[error("row {line}: the station's number is missing")]
    NoStation { line: u64 },
    #[error("row {line}: station {station} is not in this election, or not in this commission's territory")]
    ForeignStation { line: u64, station: String },
    #[error("row {line}: the row says station {station}, but the subheading above it says {other}")]
    OtherSubheading { line: u64, station: String, other: u32 },
    #[error("row {line}: “{text}” is not just a person's name; delete the row of a vacancy or of someone who has left")]
    NotAName { line: u64, text: String },
    #[error(
        "row {line}: “{text}” says more than a role; write only the role of a voting member, and delete the row of \
         anyone else"
    )]
    RoleRemark { line: u64, text: String },
    #[error(
        "row {line}: the column “{column}” says “{text}”; delete the row, or clear the cell if this is a serving member"
    )]
    NotServing { line: u64, column: String, text: String },
    #[error("row {line}: a spreadsheet has cut the phone number to “{text}”; format the column as text and retype it")]
    PhoneCut { line: u64, text: String },
    #[error("row {line}: “{text}” is not a phone number; check whether the row's cells have shifted")]
    PhoneText { line: u64, text: String },
    #[error("row {line}: “{text}” names more than one person; give each member a row")]
    SeveralPeople { line: u64, text: String },
    #[error("row {line}: {fault}")]
    Letters { line: u64, fault: RowFault },
    #[error(
        "row {line}: station {station} has more members than seats ({seats}). The seats were fixed when the election \
         was founded, so list only the members who will hold keys"
    )]
    BeyondSeats { line: u64, station: String, seats: u32 },
    #[error(
        "these stations have no members, or fewer than the quorum of {quorum}: {stations}. The table must list the \
         members of every station"
    )]
    Understaffed { stations: String, quorum: u32 },
}
