//! Compares a paper protocol with the ledger's version, figure by figure. The protocol is found by its printed short
//! code.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use http::header;
use maud::{Html, html};
use tamga_labels::ballot::{invalid_ballots, omits_against_all};
use tamga_labels::names::capitalise;
pub(super) use tamga_labels::paper::code_in;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{Content, Kind, Protocol, ProtocolBasis};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::record_of;
use tamga_ledger::summary::paper_code;
use tamga_words::say;

use super::answer::{Response, respond};
use super::frame::{PageContent, still_indexing};
use super::notices::Place;
use super::{Scene, check, embargo, evidence, find, lists, printed, scans, station, unit_notes, with_security_headers};
use crate::record_index::check_leaf;
use crate::view::ProtocolView;

/// Returns the leaf index of the protocol with this short code.
pub(super) fn find_leaf(scene: &Scene, code: &str) -> Option<u64> {
    scene.site.record_index.now().coded(code)
}

/// Returns whether a protocol with this short code has been published or announced.
pub(super) fn is_known(scene: &Scene, code: &str) -> bool {
    find_leaf(scene, code).is_some() || embargo::find_notice(&scene.supplement, code).is_some()
}

/// A published protocol.
struct PublishedProtocol {
    leaf: u64,
    /// The id of the protocol's record.
    id: String,
    unit: UnitId,
    protocol: Protocol,
}

fn read(scene: &Scene, code: &str) -> Option<PublishedProtocol> {
    let leaf = check_leaf(find_leaf(scene, code)?, scene.published.checkpoint.size)?;
    let bytes = scene.site.core.entry(leaf)?;
    let entry = Entry::from_bytes(&bytes).ok()?;
    let id = entry.record_id();
    let record = record_of(&entry).filter(|record| record.is_kind(Kind::Protocol) && paper_code(&id) == code)?;
    let Scope::Unit(unit) = record.scope else { return None };
    Some(PublishedProtocol {
        leaf: leaf.get(),
        id: id.to_string(),
        unit,
        protocol: Content::decode_as::<Protocol>(&record).ok()?,
    })
}

/// One figure of a protocol, with the ledger's value and any value that the reader typed in from the paper copy.
struct FigureRow {
    /// The name of the HTML input: `l` (protocol line) or `c` (vote count), followed by a number.
    field: String,
    name: String,
    /// The code of the protocol line that this row shows, or `None` for a vote count.
    code: Option<String>,
    value: u64,
    typed: Option<u64>,
    /// The typed text, if it is not a whole number.
    unreadable: Option<String>,
}

impl FigureRow {
    fn differs(&self) -> bool {
        self.typed.is_some_and(|typed| typed != self.value)
    }
}

/// Parses a figure that the user typed, treating `1 040`, `1,040` and `01040` alike. A separator only counts before a
/// group of three digits. A number that overflows is returned as `u64::MAX`, which matches no protocol.
fn figure(text: &str) -> Option<u64> {
    let mut groups = text.trim().split(|sign: char| sign.is_whitespace() || ",.".contains(sign));
    let is_digits = |group: &str| !group.is_empty() && group.bytes().all(|sign| sign.is_ascii_digit());
    let first = groups.next().filter(|group| is_digits(group))?;
    let digits = groups
        .try_fold(first.to_owned(), |digits, group| (group.len() == 3 && is_digits(group)).then(|| digits + group))?;
    Some(digits.parse().unwrap_or(u64::MAX))
}

fn rows(scene: &Scene, found: &PublishedProtocol) -> Vec<FigureRow> {
    let form = station::form_of(scene, &found.protocol.lines);
    let row = |field: String, name: String, code: Option<String>, value: u64| {
        let text = scene.parameter(&field).filter(|text| !text.trim().is_empty());
        let typed = text.and_then(figure);
        let unreadable = text.filter(|_| typed.is_none()).map(str::to_owned);
        FigureRow { field, name, code, value, typed, unreadable }
    };
    let line = |(number, line): (usize, &tamga_ledger::kinds::LineValue)| {
        let title = form.and_then(|form| form.lines.iter().find(|one| one.code == line.code));
        let title = title.map_or("", |one| scene.lang.title(&one.title));
        let field = format!("l{number}");
        let name = format!("{} {title}", line.code);
        row(field, name, Some(line.code.clone()), line.value)
    };
    let home = scene.definition.shown_constituency(found.unit.station);
    let candidates = scene.definition.constituency(home).map_or(&[][..], |one| &one.candidates);
    let count = |(number, ((position, name), value)): (usize, ((Option<u32>, String), &u64))| {
        let field = format!("c{number}");
        let place =
            position.map_or_else(String::new, |place| format!("{}. ", scene.definition.ballot_number(home, place)));
        row(field, place + &name, None, *value)
    };
    let counts = scene.lang.count_labels(candidates).zip(&found.protocol.counts).enumerate();
    let is_known = |place: usize| match place.checked_sub(candidates.len()) {
        Some(0) => !omits_against_all(&scene.definition),
        Some(_) => invalid_ballots(&scene.definition, &found.protocol.counts).is_some(),
        None => true,
    };
    let counts = counts.filter(|(place, _)| is_known(*place)).map(count);
    let is_shown =
        |line: &&tamga_ledger::kinds::LineValue| !station::is_withheld(form, &found.protocol.counts, &line.code);
    counts.chain(found.protocol.lines.iter().filter(is_shown).enumerate().map(line)).collect()
}

/// `GET /{lang}/p/{code}` shows a protocol, with an input beside each figure for comparing it with the paper copy.
pub(super) fn page(scene: Scene) -> Response {
    let asked = scene.segment("code").to_owned();
    let found = code_in(&asked).and_then(|code| read(&scene, &code).map(|found| (code, found)));
    let Some((code, found)) = found else { return unknown_code_page(&scene, &asked) };
    let rows = rows(&scene, &found);
    let has_mismatch = rows.iter().any(FigureRow::differs);
    let is_contradicted = scene.is_contradicted(found.unit) || scene.has_notice(found.unit);
    let caveat = find_caveat(&scene, &found);
    let has_unreadable = rows.iter().any(|row| row.unreadable.is_some());
    let unreadable_message = scene.say("Type each figure as a whole number, such as 1040.");
    let comparison = html! {
        @if has_unreadable {
            p.note.preliminary role="status" { (unreadable_message) }
        } @else if rows.iter().any(|row| row.typed.is_some()) {
            (verdict(&scene, &code, &rows, is_contradicted, caveat.as_deref()))
        }
        (protocol_status(&scene, &found, has_mismatch || has_unreadable || is_contradicted))
        @if scene.site.is_mirror {
            // On a mirror, a script does the comparison and fills in the placeholders.
            p.note #compared role="status" data-kept hidden data-contradicted[is_contradicted]
                data-caveat=[caveat.as_deref()] data-unreadable=(unreadable_message)
                data-same=(match_message(&scene, "{all}"))
                data-differ=(mismatch_message(&scene, "{others}", "{all}")) {}
        }
        p {
            (scene.say("Compare these figures with the paper protocol. To check them automatically, type in the figures \
                 from the paper. Empty fields are skipped."))
        }
        form method="get" action=(scene.link(&format!("p/{code}"))) {
            (scene.same_moment())
            table.compare {
                thead {
                    tr {
                        th scope="col" { (scene.say("Line")) }
                        th.n scope="col" { (scene.say("In the ledger")) }
                        th.n scope="col" { (scene.say("On the paper")) }
                    }
                }
                tbody {
                    @for row in &rows {
                        @let other = row.differs();
                        tr.differs[other || row.unreadable.is_some()] {
                            th scope="row" { label for=(row.field) { (row.name) } }
                            td.n {
                                (scene.lang.number(row.value))
                                @if row.typed.is_some() { " " (if other { "✗" } else { "✓" }) }
                            }
                            td.n {
                                input id=(row.field) name=(row.field) inputmode="numeric" size="6" autocomplete="off"
                                    value=[row.typed.map(|typed| typed.to_string()).or_else(|| row.unreadable.clone())];
                            }
                        }
                    }
                }
            }
            // On a mirror, the comparison script reveals this button.
            p { button type="submit" hidden[scene.site.is_mirror] { (scene.say("Compare")) } }
        }
        p { a href=(scene.link(&format!("records/{}", found.leaf))) { (scene.say("Verify this record in the browser")) } }
    };
    let main = match scans::render_version(&scene, found.unit, &found.id) {
        Some(scans) => html! { div.columns.even { div { (comparison) } (scans) } },
        None => comparison,
    };
    let label = if is_in_force(&scene, &found) {
        Place::Unit(found.unit).label(&scene)
    } else {
        Some(scene.say("no longer in force").to_owned())
    };
    let label = label.map(|label| format!(" ({label})")).unwrap_or_default();
    let title = format!("{} {code}{label}", scene.say("Protocol"));
    PageContent::new(&format!("p/{code}"), &title, main).answer(&scene)
}

/// Returns the protocol in force of the same kind, which is either this one or the one that counts instead.
fn find_in_force<'a>(scene: &'a Scene, found: &PublishedProtocol) -> Option<&'a ProtocolView> {
    scene.view().unit(found.unit)?.protocol(found.protocol.basis != ProtocolBasis::Machine)
}

fn is_in_force(scene: &Scene, found: &PublishedProtocol) -> bool {
    find_in_force(scene, found).is_some_and(|protocol| protocol.leaf == found.leaf)
}

/// Says why a protocol's figures do not count as they stand. Every comparison with them must begin with this.
fn find_caveat(scene: &Scene, found: &PublishedProtocol) -> Option<String> {
    let outdated = (!is_in_force(scene, found)).then(|| explain_outdated(scene, found).to_owned());
    let act = Place::Unit(found.unit).label(scene).map(|label| format!("{}.", capitalise(&label)));
    outdated.into_iter().chain(act).reduce(|first, second| format!("{first} {second}"))
}

fn explain_outdated(scene: &Scene, found: &PublishedProtocol) -> &'static str {
    if find_in_force(scene, found).is_some_and(|other| other.leaf < found.leaf) {
        tamga_labels::assessment::terms::recount_set_aside(scene.lang)
    } else {
        scene.say("This protocol is in the ledger, but a newer one has replaced it.")
    }
}

/// Renders a link to the protocol's station, whether the protocol is in force, and its assessment. If the reader's
/// paper or other evidence differs from it, the green tick is omitted, because it would suggest that all is well.
fn protocol_status(scene: &Scene, found: &PublishedProtocol, has_mismatch: bool) -> Html {
    let basis = found.protocol.basis.known();
    let in_force = find_in_force(scene, found);
    html! {
        p {
            a href=(scene.link(&format!("stations/{}", found.unit.station))) { (find::station(scene, found.unit.station)) }
            @if let Some(basis) = basis { ", " (lists::counted_word(scene.lang, basis)) }
        }
        (Place::Unit(found.unit).render_acts(scene))
        @if found.protocol.counts.is_empty() {
            p.note { (scene.say("This protocol shows no votes, so only its other figures can be compared.")) }
        }
        @if in_force.is_some_and(|protocol| protocol.leaf == found.leaf) {
            (evidence::render_elsewhere(scene, found.unit))
        }
        @match in_force.filter(|protocol| protocol.leaf == found.leaf) {
            Some(protocol) if protocol.blocked => p.flag { (unit_notes::describe_block(scene, found.unit)) },
            Some(_) if has_mismatch => p.note { (scene.say("This protocol is in the ledger.")) },
            Some(_) => p.note.good { "✓ " (scene.say("This protocol is in the ledger and in force.")) },
            None => p.note.preliminary {
                (explain_outdated(scene, found)) " "
                @if let Some(other) = in_force {
                    @let newer = other.leaf.max(found.leaf);
                    a href=(scene.link(&format!("p/{}", other.code))) { (other.code) } " · "
                    a href=(scene.link(&format!("records/{newer}"))) { (scene.say("what has changed")) }
                }
            },
        }
    }
}

fn match_message(scene: &Scene, all: &str) -> String {
    say!(scene, "Match: {all} of {all} figures agree with the ledger.", all)
}

fn mismatch_message(scene: &Scene, others: &str, all: &str) -> String {
    say!(scene, "Mismatch: the paper and the ledger differ in {others} of {all} figures.", others, all)
}

fn verdict(scene: &Scene, code: &str, rows: &[FigureRow], is_contradicted: bool, caveat: Option<&str>) -> Html {
    let differ = rows.iter().filter(|row| row.differs()).count() as u64;
    let all = scene.lang.number(rows.iter().filter(|row| row.typed.is_some()).count() as u64);
    let others = scene.lang.number(differ);
    let pairs = scene.query.iter().filter(|(name, value)| name != "at" && !value.is_empty());
    let pairs: Vec<String> = pairs
        .map(|(name, value)| format!("{}={}", tamga_labels::links::encoded(name), tamga_labels::links::encoded(value)))
        .collect();
    let file = scene.link(&format!("p/{code}/copy.txt?{}", pairs.join("&")));
    let is_warning = differ > 0 || caveat.is_some();
    html! {
        div.note.good[!is_warning && !is_contradicted].preliminary[is_warning] role="status" {
            @if let Some(caveat) = caveat { p { strong { "! " (caveat) } } }
            @if differ == 0 && caveat.is_some() { p { (match_message(scene, &all)) } }
            @else if differ == 0 { p { strong { "✓ " (match_message(scene, &all)) } } }
            @else {
                p { strong { "✗ " (mismatch_message(scene, &others, &all)) } }
                ul {
                    @for row in rows.iter().filter(|row| row.differs()) {
                        li {
                            (row.name) ". " (scene.say("On the paper")) ": " (scene.lang.number(row.typed.unwrap_or(0)))
                            ". " (scene.say("In the ledger")) ": " (scene.lang.number(row.value)) "."
                        }
                    }
                }
                p {
                    (scene.say(
                        "Check the paper again. If the figures really differ, photograph the whole protocol, \
                         including its stamp and signatures. Then file a complaint with the commission, or tell \
                         observers, who can record the copy in the ledger."
                    ))
                }
            }
            p { a href=(file) download=(format!("{code}.txt")) { (scene.say("Save the comparison as a file")) } }
        }
    }
}

/// Returns the advice to show when a reader enters a protocol's short code and no published protocol matches it.
pub(super) const fn explain_unknown_code(scene: &Scene) -> &'static str {
    scene.say(
        "No published protocol has this code. Check the letters and digits. A protocol appears here a few minutes \
         after it is signed. If it is still missing after an hour, ask the polling station and tell observers.",
    )
}

/// Renders the page for a short code that matches no published protocol. If the protocol has been announced but not yet
/// published, the page says so.
fn unknown_code_page(scene: &Scene, asked: &str) -> Response {
    if !scene.has_read {
        return still_indexing(&scene.site, scene.lang);
    }
    if let Some((unit, notice)) = code_in(asked).and_then(|code| embargo::find_notice(&scene.supplement, &code)) {
        return embargo::notice_page(scene, unit, notice);
    }
    let main = html! {
        p.note { (explain_unknown_code(scene)) }
        @if scene.has_roll() { (printed::render_link(scene, None)) }
        (find::field(scene, asked))
    };
    PageContent::new("find", scene.say("Unknown code"), main).missing().answer(scene)
}

/// Returns the template of a written complaint about a protocol, for people who have no signing key.
fn complaint(scene: &Scene, code: &str, station: u32) -> String {
    let station = find::station(scene, station);
    say!(
        scene,
        "COMPLAINT. To the election commission.\nThe figures on paper protocol {code} of polling station {station} \
         differ from those in the published ledger. The differences are listed above. I ask the commission to compare \
         the two, correct any errors and reply to me. A photograph of the protocol is enclosed.\nName, address, \
         telephone: ____________________\nDate, signature: ____________________",
        code,
        station
    )
}

/// `GET /{lang}/p/{code}/copy.txt` compares a protocol with its paper copy, and gives the command with which an
/// observer records that copy in the ledger.
pub(super) fn copy(scene: Scene) -> Response {
    let asked = scene.segment("code").to_owned();
    let found = code_in(&asked).and_then(|code| read(&scene, &code).map(|found| (code, found)));
    let Some((code, found)) = found else { return unknown_code_page(&scene, &asked) };
    let rows = rows(&scene, &found);
    let mut text = format!("{} {code}\n{}\n\n", scene.say("Protocol"), find::station(&scene, found.unit.station));
    if let Some(caveat) = find_caveat(&scene, &found) {
        text += &format!("{caveat}\n\n");
    }
    let mut arguments = String::new();
    for row in &rows {
        let Some(typed) = row.typed else { continue };
        let sign = if typed == row.value { "=" } else { "≠" };
        let on_paper = scene.say("On the paper");
        let in_ledger = scene.say("In the ledger");
        text += &format!("{sign} {}: {on_paper} {typed}, {in_ledger} {}\n", row.name, row.value);
        if let Some(line) = &row.code {
            arguments += &format!(" --line {line}={typed}");
        }
    }
    if rows.iter().any(FigureRow::differs) {
        text += &format!("\n{}\n", complaint(&scene, &code, found.unit.station));
    }
    let votes = rows.iter().filter(|row| row.code.is_none());
    let counts: Option<Vec<String>> = votes.clone().map(|row| Some(row.typed?.to_string())).collect();
    match counts.filter(|counts| !counts.is_empty()) {
        Some(mut counts) => {
            // A record has counts for invalid ballots and "against all" even where the protocol has none.
            if invalid_ballots(&scene.definition, &found.protocol.counts).is_none() {
                counts.push("0".to_owned());
            }
            if omits_against_all(&scene.definition) {
                counts.insert(counts.len() - 1, "0".to_owned());
            }
            arguments += &format!(" --counts {}", counts.join(","));
        }
        None if votes.clone().any(|row| row.typed.is_some()) => {
            text += &format!(
                "\n{}\n",
                scene.say("Votes are recorded only if you enter all of them, including invalid ballots.")
            );
        }
        None => {}
    }
    text += &format!(
        "\n{}\n\ntamga record draft countersign copy {} --genesis {} --station {} --unit {} --by observer \
         --target {}{arguments} --photo copy.jpg --out copy.cbor\n",
        scene.say(
            "An observer with a key can record this copy in the ledger as follows. copy.jpg is the photograph, and \
             observer is the name of the key, with the file observer.request in the same folder:"
        ),
        check::own_address(&scene),
        scene.site.core.trust().election_id(),
        shlex::try_quote(&scene.definition.station_code(found.unit.station)).unwrap_or_default(),
        found.unit.unit,
        found.id,
    );
    let fields = [(header::CONTENT_TYPE, "text/plain; charset=utf-8"), (header::CACHE_CONTROL, "no-cache")];
    with_security_headers(respond(fields, text), "default-src 'none'")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_figure_is_read_however_it_was_typed() {
        for text in ["1040", " 1 040", "1\u{a0}040", "1,040", "1.040", "001040"] {
            assert_eq!(figure(text), Some(1_040), "{text}");
        }
        assert_eq!(["", " ", "–", "000"].map(figure), [None, None, None, Some(0)]);
        assert_eq!(["-11", "1.1", "1 1", "11a", "1,0400", ",040"].map(figure), [None; 6]);
        assert_eq!(figure(&"9".repeat(30)), Some(u64::MAX), "it is compared, too");
    }

    #[test]
    #[ignore = ".ci/run: needs Node.js"]
    fn a_mirror_compares_typed_figures_in_the_browser() {
        crate::tests::run_script("paper.mjs");
    }

    #[test]
    #[ignore = ".ci/run: needs Node.js"]
    fn a_mirror_searches_in_the_browser() {
        crate::tests::run_script("search.mjs");
    }
}
