//! Formats the report on a table of protocols. Findings are grouped, and only the first few of each group are listed.

use super::{CheckOutput, RelationOutput};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use tamga_import::protocols::{FaultKind, Notice, RowFault, RowLocation};
use tamga_words::{Language, say};

/// The maximum number of table rows listed for each violated control relation, warning or kind of error.
const ROWS_SHOWN_MAX: usize = 10;

pub(super) fn format_check(content: &CheckOutput, language: Language) -> String {
    let mut text = format!(
        "{}\n  {} {} {} {} ({})\n\n",
        content.file,
        language.say("form"),
        content.form,
        language.say("version"),
        content.form_version,
        content.form_source,
    );
    let holding = content.accepted.saturating_sub(content.broken_hard).saturating_sub(content.broken_soft_only);
    let mut count = |number: u64, what: &str| {
        let _ = writeln!(text, "  {number:>9} {what}");
    };
    count(content.rows, language.say("rows"));
    count(content.malformed, language.say("malformed"));
    if content.malformed_and_broken > 0 {
        count(content.malformed_and_broken, language.say("  of them also break a relation"));
    }
    count(content.accepted, language.say("accepted, of which"));
    count(holding, language.say("  satisfy every relation that could be tested"));
    count(content.broken_hard, language.say("  break a hard relation"));
    count(content.broken_soft_only, language.say("  break only soft ones"));
    if content.skipped > 0 {
        count(content.skipped, language.say("rows skipped, as the mapping says"));
    }
    if content.sums > 0 {
        count(content.sums, language.say("totals of other rows, left out"));
    }
    if content.empty > 0 {
        count(content.empty, language.say("empty rows"));
    }
    text.push('\n');
    content.relations.iter().for_each(|relation| text += &format_relation(relation, content.rows, language));
    if !content.malformed_rows.is_empty() || content.malformed > 0 {
        let _ = write!(text, "\n{}", language.say("Malformed rows"));
        let errors: u64 = content.malformed_by_kind.values().sum();
        let rows = content.malformed;
        if errors != rows {
            text += &say!(language, " (rows: {rows}, errors in them: {errors})", rows, errors);
        }
        text.push('\n');
        text += &format_malformed_rows(content, language);
    }
    if !content.notices.is_empty() {
        let _ = writeln!(text, "\n{}", language.say("Possible, but unlikely: check the paper original"));
        content.notices.iter().for_each(|notice| text += &format_notice(notice, language));
    }
    if !content.unused_columns.is_empty() {
        let what = language.say("Columns not used");
        let _ = writeln!(text, "\n{what}: {}", content.unused_columns.join(", "));
    }
    let _ = writeln!(
        text,
        "\n{}",
        language.say(
            "Control relations cannot detect votes entered in a neighbouring column, because the sums stay the same. \
             To find them, compare the hand count with the machine count: tamga results"
        )
    );
    if content.not_listed > 0 {
        let number = content.not_listed;
        let _ = writeln!(
            text,
            "\n{}",
            say!(language, "Findings counted but not listed: {number}; see --list and --out", number)
        );
    }
    text
}

fn format_relation(relation: &RelationOutput, rows: u64, language: Language) -> String {
    let report = &relation.report;
    let weight = if report.hard { language.say("hard") } else { language.say("soft") };
    let mut text = format!("{:<4} {weight}  {:<44}", report.code, report.expression);
    if let Some(why) = &report.not_tested {
        let _ = writeln!(text, "  {}: {why}", language.say("NOT TESTED"));
        return text;
    }
    let broken = report.broken;
    let tested = report.tested;
    if tested == 0 {
        let _ = writeln!(text, "  {}: {}", language.say("NOT TESTED"), language.say("no row has the required figures"));
        return text;
    }
    text += "  ";
    text += &match broken {
        0 => say!(language, "holds in all {tested}", tested),
        _ => say!(language, "broken in {broken} of {tested}", broken, tested),
    };
    if rows > tested {
        text += &say!(language, "; not tested in {rows}, which lack a figure", rows = rows - tested);
    }
    text.push('\n');
    for broken in relation.places.iter().take(ROWS_SHOWN_MAX) {
        let against = language.say("versus");
        let _ = writeln!(
            text,
            "       {}: {} {against} {}",
            format_row_location(&broken.place, language),
            broken.left,
            broken.right
        );
    }
    append_remainder(&mut text, report.broken, relation.places.len(), language);
    text
}

fn format_notice(notice: &Notice, language: Language) -> String {
    let mut text = format!("  {}: {}\n", notice.what.in_words(language), notice.rows);
    for one in notice.places.iter().take(ROWS_SHOWN_MAX) {
        let _ = writeln!(text, "       {}", format_row_location(one, language));
    }
    append_remainder(&mut text, notice.rows, notice.places.len(), language);
    text
}

/// Returns the human-readable name of a kind of error. Programs use its code instead.
const fn error_kind_label(kind: FaultKind, language: Language) -> &'static str {
    match kind {
        FaultKind::Width => language.say("wrong number of cells"),
        FaultKind::TooLong => language.say("too long"),
        FaultKind::Undecodable => language.say("invalid encoding"),
        FaultKind::Empty => language.say_as("text", "a figure is missing"),
        FaultKind::Blank => language.say("a protocol with no figure above zero"),
        FaultKind::Negative => language.say("negative number"),
        FaultKind::NotANumber => language.say("not a whole number"),
        FaultKind::TooLarge => language.say("too large"),
        FaultKind::Hidden => language.say("hidden or struck through"),
        FaultKind::NoPrecinct => language.say("no polling station"),
        FaultKind::DuplicatePrecinct => language.say("duplicate polling station"),
    }
}

fn format_malformed_rows(content: &CheckOutput, language: Language) -> String {
    let mut text = String::new();
    let mut by_kind: BTreeMap<&str, Vec<&RowFault>> = BTreeMap::new();
    content.malformed_rows.iter().for_each(|error| by_kind.entry(error.kind.code()).or_default().push(error));
    for (kind, total) in &content.malformed_by_kind {
        let listed = by_kind.remove(kind).unwrap_or_default();
        let word = listed.first().map_or(*kind, |error| error_kind_label(error.kind, language));
        let _ = writeln!(text, "  {word}: {total}");
        for error in listed.iter().take(ROWS_SHOWN_MAX) {
            let what = language.say("column");
            let column = error.column.as_ref().map_or_else(String::new, |column| format!(", {what} {column}"));
            // The group's heading names the kind of error, and this line adds the details.
            let _ = writeln!(
                text,
                "       {}{column}: {}",
                format_row_location(&error.place, language),
                error.what.in_words(language)
            );
        }
        append_remainder(&mut text, *total, listed.len(), language);
    }
    text
}

fn append_remainder(text: &mut String, total: u64, listed: usize, language: Language) {
    let more = total.saturating_sub(listed.min(ROWS_SHOWN_MAX) as u64);
    if more > 0 {
        let _ = writeln!(text, "       {}", say!(language, "and {more} more (--json and --out list them)", more));
    }
}

fn format_row_location(place: &RowLocation, language: Language) -> String {
    let names = [&place.region, &place.constituency, &place.commission, &place.precinct];
    let names = names.into_iter().flatten().map(String::as_str).collect::<Vec<_>>().join(" / ");
    let line = format!("{} {}", language.say("line"), place.line);
    if names.is_empty() { line } else { format!("{line}, {names}") }
}
