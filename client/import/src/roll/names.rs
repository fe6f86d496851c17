//! Finds the columns of names in a table of voters.

use std::io::Read;
use tamga_tables::read::{Column, Heading, Table, TableError, vocabulary};

pub(super) const NAME_COLUMNS: [Column<'static>; 4] =
    [vocabulary::FULL_NAME, vocabulary::SURNAME, vocabulary::GIVEN_NAME, vocabulary::PATRONYMIC];

/// Returns the heading, the index of the personal-number column and the indexes of the name columns. The table may have
/// one column for the full name, or separate ones for the surname, given name and patronymic.
pub fn find_name_columns(table: &mut Table<impl Read>) -> Result<(Heading, usize, Vec<usize>), TableError> {
    // A failed search consumes no rows. The last one repeats the first, so that the user is asked for the full name.
    let mut found = Err(TableError::Empty);
    for required in [vocabulary::FULL_NAME, vocabulary::SURNAME, vocabulary::FULL_NAME] {
        let names = NAME_COLUMNS.map(|column| Column { due: column.title == required.title, ..column });
        found = table.read_voter_heading(&[&[vocabulary::PIN.required()][..], &names].concat());
        if !matches!(found, Err(TableError::Columns { .. })) {
            break;
        }
    }
    let heading = found?;
    let mut places = heading.places.iter().copied();
    let pin = places.next().flatten();
    let whole = places.next().flatten();
    let names = whole.map_or_else(|| places.flatten().collect(), |whole| vec![whole]);
    Ok((heading, pin.unwrap_or_default(), names))
}

/// Like [`find_name_columns`], but also accepts a table without names.
pub fn find_optional_name_columns(table: &mut Table<impl Read>) -> Result<(Heading, usize, Vec<usize>), TableError> {
    match find_name_columns(table) {
        Err(TableError::Columns { .. }) => {
            let names = NAME_COLUMNS.map(|column| Column::optional(column.title, &[]));
            let heading = table.read_voter_heading(&[&[vocabulary::PIN.required()][..], &names].concat())?;
            let pin = heading.places.first().copied().flatten().unwrap_or_default();
            Ok((heading, pin, Vec::new()))
        }
        found => found,
    }
}
