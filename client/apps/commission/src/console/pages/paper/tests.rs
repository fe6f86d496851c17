//! Tests transcriptions, from the first typing to the second organisation's check.

use super::super::super::documents::{is_encrypted, open_stored, read_pages};
use super::super::tests::open_page;
use super::*;
use axum::body::Body;
use axum::extract::{FromRequest as _, Request};
use std::sync::Arc;
use tamga_author::counting::{AuditCode, UnitSeed};
use tamga_keys::Key;
use tamga_ledger::commitment::commit;
use tamga_ledger::kinds::Cell;
use tamga_test_election::planned::{Plan4, members, protocol_4};
use tamga_test_election::{EMBARGO_MS, World, record_key, unit};
use tempfile::TempDir;

const SEED: [u8; 32] = [9; 32];
/// The votes of constituency 2 as they are typed, by ballot position.
const PILE: [&str; 3] = ["1", "", "3"];
const SCAN_TEXT: &str = "the signed protocol";

/// Returns a ledger in which station 1 has closed with 12 voters of its own, and four from constituency 2.
fn close_station() -> World {
    let mut plan = Plan4::newest();
    plan.extra.without_scanner = vec![unit(1)];
    let mut world = World::open_4(&plan, &[1]);
    let home = world.state.definition().stations().values().find(|station| station.constituency == 2).unwrap().number;
    world.admit(1, 1, 0..12);
    world.admit(1, home, 0..4);
    world.close_4(1, [12, 4]);
    world.time_ms = world.time_ms.max(EMBARGO_MS);
    world
}

/// Files the station's own protocol and its proof, and returns the hidden cells.
fn file_at_station(world: &mut World) -> Vec<Cell> {
    let counts = [(2, vec![1, 0, 3, 0, 0])].into();
    let election = world.state.election_id();
    let definition = world.state.definition();
    let (cells, openings) =
        tamga_author::counting::hide_cells(&UnitSeed::new(SEED), &election, unit(1), definition, &counts, Some(1))
            .unwrap();
    let protocol = Protocol { cells: cells.clone(), ..protocol_4(1, &[12, 0, 0, 0, 0], &[]) };
    assert!(world.file_protocol(1, &protocol).is_accepted());
    let builder = open(world).0.builder();
    let [chair, secretary] = members(1);
    builder.resume(tamga_test_election::id(&chair), world.sequence + 1);
    let recipients = ShareRecipients::from_state(&world.state).unwrap();
    for proof in builder.cell_proofs(&[&chair, &secretary], unit(1), &recipients, &openings).unwrap() {
        assert!(world.submit(&proof).is_accepted());
    }
    cells
}

fn open(world: &World) -> (Page, TempDir) {
    let (mut page, folder) = open_page(world);
    page.now_ms += 7 * 86_400_000;
    (page, folder)
}

fn station_code(page: &Page, station: u32) -> String {
    AuditCode::new(&UnitSeed::new(SEED), &page.console.plan.election, unit(station)).to_text().to_string()
}

fn fill(fields: &[(&str, &str)]) -> FormData {
    fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

/// Returns the fields of a pile of constituency 2, and that of the audit code.
fn pile_fields<'a>(pile: [&'a str; 3], code: &'a str) -> Vec<(&'a str, &'a str)> {
    ["votes-2-0", "votes-2-1", "votes-2-2"].into_iter().zip(pile).chain([("code", code)]).collect()
}

/// Types the protocol twice with `typed` added, attaches a scan, and returns the drafts or the rejected form.
async fn transcribe(page: &Page, typed: &[(&str, &str)]) -> Result<Vec<Draft>, FormData> {
    let scan = tamga_pictures::samples::pdf(SCAN_TEXT);
    let body =
        format!("--b\r\nContent-Disposition: form-data; name=\"document\"; filename=\"a\"\r\n\r\n{scan}\r\n--b--\r\n");
    let request = Request::builder().header("content-type", "multipart/form-data; boundary=b");
    let mut form = FormData::from_request(request.body(Body::from(body)).unwrap(), &()).await.unwrap();
    let cosigner = page.state().election().unwrap().organisations[1].name.as_str();
    let common = [("place", "North/2"), ("with", cosigner), ("also", "2"), (AS_WRITTEN, "yes")];
    let mut drafts = None;
    for _typing in 0..2 {
        let own = (0..).zip(["30", "12", "0", "12"]).map(|(place, value)| (format!("line-{place}"), value));
        let votes = (0..).zip(["12", "0", "0", "0", "0"]).map(|(place, value)| (format!("votes-1-{place}"), value));
        own.chain(votes).for_each(|(name, value)| form.set(&name, value));
        common.iter().chain(typed).for_each(|(name, value)| form.set(name, *value));
        drafts = Sheet::choose(page, &mut form).unwrap().read_drafts(&mut form);
    }
    drafts.ok_or(form)
}

async fn draft(page: &Page, typed: &[(&str, &str)]) -> Vec<Draft> {
    transcribe(page, typed).await.ok().unwrap()
}

#[tokio::test]
async fn identical_recount_keeps_the_stations_commitments_and_proofs() {
    let mut world = close_station();
    let cells = file_at_station(&mut world);
    let (page, _folder) = open(&world);
    let code = station_code(&page, 1);
    let mistyped = format!("{}{}", if code.starts_with('0') { '1' } else { '0' }, &code[1..]);
    for wrong in ["", &mistyped, &station_code(&page, 2)] {
        let form = transcribe(&page, &pile_fields(PILE, wrong)).await.err().unwrap();
        assert!(form.error("code").is_some(), "{wrong}");
    }

    let same = draft(&page, &pile_fields(PILE, &code)).await;
    assert_eq!((find_transcription(&same).unwrap().1.cells, same.len()), (cells, 1));
    assert!(describe(&page, &same).unwrap().into_string().contains("same-piles"));

    let new_code = audit_code::create(&page, unit(1)).to_text();
    for (pile, code) in [(["2", "", "2"], code.as_str()), (PILE, new_code.as_str())] {
        let changed = draft(&page, &pile_fields(pile, code)).await;
        assert_eq!(changed.len(), 2, "a changed cell needs a proof");
        assert!(describe(&page, &changed).unwrap().into_string().contains("for these constituencies: 2."));
    }
}

#[test]
fn changed_pile_never_shares_its_blinding_factor() {
    let world = World::defined_4(&Plan4::newest());
    let code = AuditCode::new(&UnitSeed::new(SEED), &world.state.election_id(), unit(1));
    let [first, second] = [vec![1, 0, 3, 0, 0], vec![2, 0, 2, 0, 0]]
        .map(|counts| code.hide_cells(world.state.definition(), &[(2, counts)].into(), Some(1)).unwrap().1.remove(0));
    assert_ne!(commit(&first.counts, &first.blinding), commit(&first.counts, &second.blinding));
}

#[tokio::test]
async fn second_organisation_must_type_the_same_hidden_votes() {
    let (page, _folder) = open(&close_station());
    let code = station_code(&page, 1);
    let drafts = draft(&page, &pile_fields(PILE, &code)).await;
    let hidden = HiddenVotes::from_drafts(&page, &drafts).unwrap();
    let inputs = hidden.render(&FormData::default()).into_string();
    assert!(inputs.contains(r#"name="votes-2-4""#) && !inputs.contains(&code), "{inputs}");
    assert!(inputs.split("<input").filter(|input| input.contains("votes-2-")).all(|input| !input.contains("value=")));
    let check = |hidden: &HiddenVotes<'_>, pile: [&str; 3], code: &str| {
        let mut form = fill(&pile_fields(pile, code));
        hidden.check(&mut form);
        ["", "pile-2", "code"].into_iter().find(|name| form.error(name).is_some())
    };
    assert_eq!(check(&hidden, ["1", "0", "3"], &code), None);
    for pile in [["", "", ""], ["0", "", ""], ["3", "", "1"], ["", "", "3"]] {
        assert_eq!(check(&hidden, pile, &code), Some("pile-2"), "{pile:?}");
    }
    assert_eq!(check(&hidden, PILE, &audit_code::create(&page, unit(1)).to_text()), Some("pile-2"));
    assert_eq!(check(&hidden, PILE, ""), Some("code"));

    let doubled = [drafts[0].clone(), drafts[0].clone()];
    assert_eq!(check(&HiddenVotes::from_drafts(&page, &doubled).unwrap(), PILE, &code), Some(""));
}

#[tokio::test]
async fn scan_is_encrypted_for_the_signers_unless_it_has_no_remote_votes() {
    let (page, folder) = open(&close_station());
    let console = Arc::clone(&page.console);
    let code = station_code(&page, 1);
    let scan_of = |drafts: Vec<Draft>| find_transcription(&drafts).unwrap().1.scan.0.unwrap();
    let secret = scan_of(draft(&page, &pile_fields(PILE, &code)).await);
    let open_as = |organisation| open_stored(&console, &secret, &Key::Memory(record_key(organisation).into()));
    assert!(!open_as(3) && read_pages(&console, &secret).is_empty());
    assert!(open_as(1) && open_as(2) && read_pages(&console, &secret)[0].starts_with(b"%PDF"));
    for file in std::fs::read_dir(folder.path().join("documents")).unwrap() {
        assert!(!std::fs::read(file.unwrap().path()).unwrap().windows(4).any(|bytes| bytes == b"%PDF"));
    }

    let public = scan_of(draft(&page, &[pile_fields(PILE, &code), vec![("own-sheet", "yes")]].concat()).await);
    assert!(is_encrypted(&console, &secret) && !is_encrypted(&console, &public));
    assert_eq!(read_pages(&console, &public).len(), 1);
}

#[test]
fn transcription_must_account_for_the_visitors_in_the_ledger() {
    let mut plan = Plan4::newest();
    plan.extra.without_scanner = vec![unit(1)];
    let mut world = World::open_4(&plan, &[1]);
    let definition = world.state.definition();
    let home = definition.stations().values().find(|station| station.constituency == 2).unwrap().number;
    world.admit(1, home, 0..4);
    world.close_4(1, [0, 4]);
    let (mut page, _folder) = open_page(&world);
    page.now_ms += 7 * 86_400_000;
    // Returns the form as the next page gets it, and whether the piles are doubtful once both typings agree.
    let submit = |earlier: &FormData, typed: &[(&str, &str)]| {
        let mut form = earlier.clone();
        form.set("place", "North/2");
        (0..20).for_each(|place| form.set(&format!("line-{place}"), "0"));
        (0..20).for_each(|place| form.set(&format!("votes-1-{place}"), "0"));
        typed.iter().for_each(|(name, value)| form.set(name, *value));
        let sheet = Sheet::choose(&page, &mut form).unwrap();
        let is_doubtful = sheet.compare_typings(&mut form).then(|| sheet.has_doubtful_piles(&sheet.read_agreed(&form)));
        (form, is_doubtful)
    };
    let blank = FormData::default();
    assert!(submit(&blank, &[]).0.error("also").is_some());
    assert!(submit(&blank, &[("also", "2")]).0.error("pile-2").is_some());

    let pile = [("also", "2"), ("votes-2-0", "1"), ("votes-2-2", "3")];
    let (first, _) = submit(&blank, &pile);
    assert!(
        (0..5).all(|place| first.text(&format!("votes-2-{place}")).is_empty()),
        "the second typist must not see it"
    );
    assert_eq!(submit(&first, &pile).1, Some(false));
    let (differing, agreed) = submit(&first, &pile[2..]);
    assert!(agreed.is_none() && differing.error("pile-2").is_some() && differing.text("votes-2-2").is_empty());
    assert_eq!(submit(&differing, &pile[2..]).1, Some(true));
}

#[test]
fn station_with_visitors_from_every_constituency_types_only_the_choices_that_have_votes() {
    let plan = tamga_author::election::ElectionPlan::from_shipped("kg-2025-parliament-v6").unwrap();
    let definition = plan.definition();
    let form = definition.forms().values().find(|form| form.code == "kg-2025-rehearsal").unwrap();
    let sheet =
        tamga_author::paper_protocol::Sheet { form, own: None, others: definition.constituencies().iter().collect() };
    let protocol = ProtocolForm::new(definition, sheet, FieldNames::Station, tamga_words::Language::En);
    let mut typed: FormData = (1..=30).map(|number| (format!("f{number}-1"), "1".to_owned())).collect();
    let figures = protocol.parse(&protocol.vote_groups(), &mut typed);
    assert!(!typed.has_errors());
    assert_eq!(figures.len(), definition.constituencies().iter().map(|one| one.positions()).sum::<usize>());
    assert_eq!(figures.values().sum::<u32>(), 30);
}
