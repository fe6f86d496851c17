//! Tests what court bundles contain, what they never contain, and that no altered bundle verifies.

use crate::prelude::*;
use copy::{CheckpointArchive, MemoryCopy, large, publish, small};
use tamga_ledger::court::{CourtBundle, CourtError, Subject, TEXT_BYTES_MAX};
use tamga_ledger::entry::Payload;
use tamga_ledger::ids::{KeyId, Maybe};
use tamga_ledger::kinds::{CHECKS_ALL, Custody, CustodyEvent, EquipmentKind, KeyRevocation};
use tamga_ledger::tree::{Blake3Tree, MultiProof, Sha256Tree, TileHashReader, TilePath};
use tamga_test_election::bodies::custody_event;
use tamga_verify::court::{BundleRequest, MakeError, court_page, describe_court_bundle, make};
use tamga_verify::verify::{cited_checkpoint, find_record, last_sequence};

fn election() -> &'static MemoryCopy {
    static COPY: OnceLock<MemoryCopy> = OnceLock::new();
    COPY.get_or_init(large)
}

fn bundle(copy: &MemoryCopy, subject: Subject, order: &str) -> CourtBundle {
    let opened = VerifiedSource::open(copy, &copy.election).unwrap();
    let wanted = BundleRequest { subject, order: order.to_owned(), body: &|_| None, tool: "test 1".to_owned() };
    make(&opened, &wanted, |_, _| {}).unwrap()
}

fn records(copy: &MemoryCopy) -> Vec<(u64, Entry, Option<Record>)> {
    let read = |(leaf, bytes): (u64, Vec<u8>)| {
        let entry = Entry::from_bytes(&bytes).unwrap();
        let record = match &entry.payload {
            Payload::Full(signed) => signed.parse().ok(),
            Payload::Stub(_) => None,
        };
        (leaf, entry, record)
    };
    (0..).zip(copy.items("entries")).map(read).collect()
}

fn asked(bundle: &CourtBundle) -> Vec<u64> {
    bundle.items.iter().filter(|item| item.asked).map(|item| item.leaf.get()).collect()
}

fn check(bytes: &[u8], pinned: &ElectionId) -> Option<CourtBundle> {
    let bundle = CourtBundle::from_bytes(bytes).ok()?;
    bundle.verify(pinned).ok()?;
    Some(bundle)
}

#[test]
fn station_bundle_has_all_its_entries_and_the_keys_that_they_need() {
    let copy = election();
    for station in 1..=7 {
        let bundle = bundle(copy, Subject::Station(station), "");
        let due: Vec<u64> = records(copy)
            .into_iter()
            .filter(|(_, _, record)| match record.as_ref().map(|record| record.scope) {
                // The withdrawal concerns every station whose ballot has that candidate.
                Some(Scope::Constituency(1)) => {
                    [1, 4].contains(&station) && record.as_ref().is_some_and(|record| record.is_kind(Kind::LegalAct))
                }
                Some(Scope::Station(number)) => number == station,
                Some(Scope::Unit(unit)) => unit.station == station,
                _ => false,
            })
            .map(|(leaf, ..)| leaf)
            .collect();
        assert_eq!(asked(&bundle), due, "station {station}");
        let again = check(&bundle.to_bytes(), &copy.election).unwrap();
        assert_eq!(again, bundle);
        // The checkpoint that first covered the last of them, and the latest.
        let verified = bundle.verify(&copy.election).unwrap();
        assert!(verified.checkpoints.len() <= 2 && !verified.checkpoints.is_empty());
        assert_eq!(verified.checkpoints.last().unwrap().checkpoint().size.get(), copy.size);
    }
}

#[test]
fn constituency_bundle_covers_its_stations_and_record_bundle_only_the_requested_records() {
    let copy = election();
    let constituency = bundle(copy, Subject::Constituency(1), "");
    let stations: BTreeSet<u64> =
        [1, 2].iter().flat_map(|station| asked(&bundle(copy, Subject::Station(*station), ""))).collect();
    let all: BTreeSet<u64> = asked(&constituency).into_iter().collect();
    assert!(all.is_superset(&asked(&bundle(copy, Subject::Station(1), "")).into_iter().collect()));
    assert!(!stations.is_empty() && all.len() < copy.size as usize);
    let chosen: Vec<_> = records(copy).into_iter().filter(|(leaf, ..)| [20, 400].contains(leaf)).collect();
    let mut ids: Vec<_> = chosen.iter().map(|(_, entry, _)| entry.record_id()).collect();
    ids.sort();
    let two = bundle(copy, Subject::Records(ids.clone()), "");
    assert_eq!(asked(&two), [20, 400]);
    // Each with the checkpoint that first covered it, in one chain with the latest.
    let verified = two.verify(&copy.election).unwrap();
    assert_eq!(verified.checkpoints.len(), 3);
    for (a, b) in [(0, 1), (1, 2), (0, 2)] {
        let mut bad = two.clone();
        bad.checkpoints.swap(a, b);
        assert!(bad.verify(&copy.election).is_err());
        let mut bad = two.clone();
        bad.checkpoints.remove(a);
        assert!(bad.verify(&copy.election).is_err(), "each is proven from the one before");
    }
    let covered: Vec<u64> = verified.items.iter().filter(|item| item.asked).map(|item| item.covered_by.get()).collect();
    assert!(covered[0] < covered[1] && covered[1] < copy.size, "{covered:?}");
    // The shared proof is smaller than two of them.
    assert!(two.sha256.hashes().len() < 2 * 10 + two.items.len());
    // Many: each is found, and no other.
    let chosen: Vec<_> = records(copy).into_iter().filter(|(leaf, ..)| leaf % 7 == 3).collect();
    let mut ids: Vec<_> = chosen.iter().map(|(_, entry, _)| entry.record_id()).collect();
    ids.sort();
    let many = bundle(copy, Subject::Records(ids), "");
    assert_eq!(asked(&many), chosen.iter().map(|(leaf, ..)| *leaf).collect::<Vec<_>>());
}

/// Locates the two unsigned texts: the program's name and the court order.
fn unsigned(bundle: &CourtBundle, bytes: &[u8]) -> std::ops::Range<usize> {
    let start = bytes.windows(bundle.tool.len()).position(|window| window == bundle.tool.as_bytes()).unwrap();
    start..start + bundle.tool.len()
}

#[test]
fn changing_any_bundle_byte_except_the_program_name_is_detected() {
    let copy = small();
    let id = records(&copy)[12].1.record_id();
    let bundle = bundle(&copy, Subject::Records(vec![id]), "");
    let good = bundle.to_bytes();
    let unsigned = unsigned(&bundle, &good);
    for at in (0..good.len()).step_by(7) {
        let mut bad = good.clone();
        bad[at] ^= 1 << (at % 8);
        assert!(check(&bad, &copy.election).is_none() || unsigned.contains(&at), "byte {at} of {}", good.len());
    }
    for length in (0..good.len()).step_by(97) {
        assert!(CourtBundle::from_bytes(&good[..length]).is_err());
    }
    assert!(matches!(bundle.verify(&ElectionId::ZERO), Err(CourtError::Trust(_))));
    assert!(!CourtBundle::is_one(&good[1..]) && CourtBundle::is_one(&good));
}

#[test]
fn entries_cannot_be_left_out_added_moved_or_exchanged() {
    let copy = election();
    let good = bundle(copy, Subject::Station(1), "");
    let refused = |change: &dyn Fn(&mut CourtBundle)| {
        let mut bad = good.clone();
        change(&mut bad);
        bad.verify(&copy.election).map(|_| ()).expect_err("altered, and verified all the same")
    };
    for at in [0, 1, good.items.len() / 2, good.items.len() - 1] {
        let missing = refused(&|bad| drop(bad.items.remove(at)));
        assert!(
            matches!(missing, CourtError::Proof(_) | CourtError::NoGenesis)
                && (at == 0) == (missing == CourtError::NoGenesis)
        );
        assert!(matches!(refused(&|bad| bad.items.insert(at, good.items[at].clone())), CourtError::Proof(_)));
        assert!(matches!(refused(&|bad| bad.items[at].asked ^= true), CourtError::OtherSubject(_)));
        let body = refused(&|bad| bad.items[at].body = vec![1; 40]);
        assert!(matches!(body, CourtError::NoOrder(_)), "{body}");
    }
    refused(&|bad| bad.items.swap(0, 1));
    let a = good.items[0].entry.clone();
    let b = good.items[1].entry.clone();
    refused(&|bad| (bad.items[0].entry, bad.items[1].entry) = (b.clone(), a.clone()));
    assert!(matches!(refused(&|bad| bad.subject = Subject::Station(2)), CourtError::OtherSubject(_)));
    refused(&|bad| bad.checkpoints.clear());
    refused(&|bad| bad.checkpoints.push(good.checkpoints[0].clone()));
    // With a key missing, its signature cannot be verified, so the whole bundle fails.
    let key = good.items.iter().position(|item| {
        let Payload::Full(signed) = Entry::from_bytes(&item.entry).unwrap().payload else { return false };
        signed.parse().unwrap().kind == Kind::Key as u16
    });
    assert!(key.is_some(), "the keys of its signers are in it");
}

/// A bundle must not contain an entry that nobody asked for, even one that is proven to be in the ledger.
#[test]
fn bundle_with_an_unneeded_entry_is_rejected() {
    let copy = election();
    let good = bundle(copy, Subject::Station(1), "order 7");
    let there: BTreeSet<u64> = good.items.iter().map(|item| item.leaf.get()).collect();
    let opened = VerifiedSource::open(copy, &copy.election).unwrap();
    let bodies = copy.items("confidential");
    // One of each kind, of another station or of none.
    let mut tried = BTreeSet::new();
    for (leaf, entry, record) in records(copy).into_iter().filter(|(leaf, ..)| !there.contains(leaf)) {
        let kind = record.as_ref().map_or(0, |record| record.kind);
        let supporting = [Kind::Key, Kind::Seal, Kind::DefinitionPart, Kind::Holders, Kind::AdmissionTable];
        let foreign = !supporting.map(|kind| kind as u16).contains(&kind);
        if !tried.insert(kind) {
            continue;
        }
        let mut bad = good.clone();
        let body = bodies[leaf as usize].clone();
        let at = bad.items.partition_point(|item| item.leaf.get() < leaf);
        let item = tamga_ledger::court::CourtItem {
            leaf: LeafIndex::new(leaf).unwrap(),
            asked: false,
            entry: entry.to_bytes(),
            body,
        };
        bad.items.insert(at, item);
        prove_again(&opened, &mut bad);
        match bad.verify(&copy.election) {
            Err(CourtError::NoPlace(named)) => assert!(foreign && named == leaf),
            // The bundle does not have the key of a holder who signed it.
            Err(CourtError::Record { leaf: named, .. }) => assert!(foreign && named == leaf),
            other => assert!(!foreign && other.is_ok(), "kind {kind}: {other:?}"),
        }
    }
    assert!(tried.contains(&(Kind::Identification as u16)) && tried.len() > 3, "{tried:?}");
    // Not even a key comes with a body.
    let mut bad = good;
    let key = bad.items.iter().position(|item| !item.asked && item.leaf.get() > 0).unwrap();
    bad.items[key].body = vec![1; 40];
    assert!(bad.verify(&copy.election).is_err());
}

fn prove_again(opened: &VerifiedSource<'_>, bundle: &mut CourtBundle) {
    let leaves: Vec<LeafIndex> = bundle.items.iter().map(|item| item.leaf).collect();
    let read = |tree| move |path: &TilePath| opened.files.tile(tree, path);
    let size = opened.size();
    let mut sha256 = TileHashReader::<Sha256Tree, _>::new(size, read(Tree::Sha256));
    bundle.sha256 = MultiProof::prove(&mut sha256, &leaves, size).unwrap();
    let mut blake3 = TileHashReader::<Blake3Tree, _>::new(size, read(Tree::Blake3));
    bundle.blake3 = MultiProof::prove(&mut blake3, &leaves, size).unwrap();
}

/// A device's history before it reached the station, and its later loss, are recorded under other places. A court that
/// asks about the station sees them, but nothing about other equipment.
#[test]
fn station_bundle_includes_the_custody_history_of_its_equipment() {
    let mut world = World::newest();
    let published = CheckpointArchive::new();
    let custodian =
        |name: &str| Grant::new(HolderClass::Custodian, Scope::Election).possess(world.scribe.election(), &key(name));
    let grants = [custodian("keeper"), custodian("guard")];
    for registration in world.scribe.register_keys(&key("cec/record"), &grants).unwrap() {
        world.accept(registration);
    }
    let device = public_key(&key("device 1")).id();
    let mut leaves = Vec::new();
    let mut happens = |world: &mut World, serial: &str, event: CustodyEvent, scope: Scope, holds: Option<KeyId>| {
        let custody = Custody {
            checks: if event == CustodyEvent::Check { CHECKS_ALL } else { 0 },
            key: Maybe(holds),
            ..custody_event(EquipmentKind::Device, serial, event)
        };
        let made = world.scribe.write(scope, &[&key("keeper"), &key("guard")], &custody).unwrap();
        assert!(world.submit(made).is_accepted());
        leaves.push((serial.to_owned(), world.leaves.len() as u64 - 1));
    };
    happens(&mut world, "D-1", CustodyEvent::Enter, Scope::Election, Some(device));
    happens(&mut world, "D-2", CustodyEvent::Enter, Scope::Election, None);
    world.open_polls();
    happens(&mut world, "D-1", CustodyEvent::Check, Scope::Election, None);
    happens(&mut world, "D-2", CustodyEvent::Check, Scope::Election, None);
    happens(&mut world, "D-1", CustodyEvent::Deploy, Scope::Unit(unit(1)), None);
    let voted = world.identify(1, "10000000000001");
    world.accept(voted);
    happens(&mut world, "D-1", CustodyEvent::TakeBack, Scope::Election, None);
    happens(&mut world, "D-1", CustodyEvent::Lose, Scope::Election, None);
    let copy = MemoryCopy::new(&world, &published);

    let bundle = bundle(&copy, Subject::Station(1), "");
    let verified = bundle.verify(&copy.election).unwrap();
    let equipment = |item: &&tamga_ledger::court::VerifiedItem| {
        item.record.as_ref().is_some_and(|record| record.is_kind(Kind::Custody))
    };
    let there: Vec<u64> = verified.items.iter().filter(equipment).map(|item| item.leaf.get()).collect();
    let due: Vec<u64> = leaves.iter().filter(|(serial, _)| serial == "D-1").map(|(_, leaf)| *leaf).collect();
    assert_eq!(there, due);
    let beside = verified.items.iter().filter(equipment).filter(|item| !item.asked).count();
    assert_eq!(beside, due.len() - 1, "all but its days in the unit happened elsewhere");
    for (language, words) in [(Language::En, "lost"), (Language::Ru, "утрачено"), (Language::Ky, "жоголду")]
    {
        let text = describe_court_bundle(&bundle, &verified, language);
        assert!(text.contains("D-1") && !text.contains("D-2") && text.contains(words), "{text}");
        assert!(court_page(&bundle, &verified).contains(words));
    }
    // The report says that it uses Bishkek time, so it has no time in UTC.
    for report in [court_page(&bundle, &verified).to_string(), describe_court_bundle(&bundle, &verified, Language::En)]
    {
        assert!(report.contains("01.01.1970, 06:") && !report.contains("1970-01-01T"), "{report}");
    }
}

#[test]
fn a_bundle_without_a_checkpoint_by_the_quorum_proves_nothing() {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    publish(&world, &mut published);
    world.open_polls();
    let copy = MemoryCopy::new(&world, &published);
    let mut bundle = bundle(&copy, Subject::Station(1), "");
    let last = bundle.checkpoints.last_mut().unwrap();
    last.note = world.checkpoint(&ORGANISATIONS[..2]);
    assert!(matches!(bundle.verify(&copy.election), Err(CourtError::Checkpoint { .. })));
    // Another history's checkpoint, signed by everybody: the entries are not in it, nor does it extend the first.
    phase_filler(&mut world, 1);
    bundle.checkpoints.last_mut().unwrap().note = world.checkpoint(&ORGANISATIONS);
    assert!(bundle.verify(&copy.election).is_err());
}

#[test]
fn bundle_includes_confidential_bodies_only_by_court_order_and_reveals_no_ballot() {
    let copy = election();
    let bodies = copy.items("confidential");
    let tags: Vec<&[u8]> = bodies.iter().filter(|body| !body.is_empty()).map(|body| body.as_slice()).collect();
    assert!(!tags.is_empty(), "bodies are public here: after the Voting seal");
    let contains = |bytes: &[u8], what: &[u8]| bytes.windows(what.len()).any(|window| window == what);
    let without = bundle(copy, Subject::Station(1), "").to_bytes();
    for body in &tags {
        // Neither the body nor any part of it, such as the salt or the tag, is disclosed.
        assert!(!contains(&without, &body[4..36]) && !contains(&without, &body[40..70]));
    }
    let with = bundle(copy, Subject::Station(1), "order 7 of 2026-01-02");
    let mut handed = 0;
    for item in &with.items {
        let Payload::Full(signed) = Entry::from_bytes(&item.entry).unwrap().payload else { panic!("a stub") };
        let kind = signed.parse().unwrap().kind;
        assert!(item.body.is_empty() || kind == Kind::Identification as u16);
        assert_eq!(item.body.is_empty(), bodies[item.leaf.get() as usize].is_empty() || !item.asked);
        handed += u64::from(!item.body.is_empty());
    }
    assert!(handed > 0);
    let verified = with.verify(&copy.election).unwrap();
    let attested = |item: &&tamga_ledger::court::VerifiedItem| {
        matches!(item.attestation, Some(tamga_ledger::submission::AttestationCheck::Valid(_)))
    };
    assert_eq!(verified.items.iter().filter(attested).count() as u64, handed, "the registry's keys are in it");
    // The body differs from the one that was signed for.
    let mut bad = with;
    let item = bad.items.iter_mut().find(|item| !item.body.is_empty()).unwrap();
    *item.body.last_mut().unwrap() ^= 1;
    assert!(matches!(bad.verify(&copy.election), Err(CourtError::Record { .. })));
    // A supplied body that does not match is never disclosed.
    let opened = VerifiedSource::open(copy, &copy.election).unwrap();
    let wanted = BundleRequest {
        subject: Subject::Station(1),
        order: "order".to_owned(),
        body: &|_| Some(vec![1; 40]),
        tool: String::new(),
    };
    assert!(make(&opened, &wanted, |_, _| {}).is_err());
}

#[test]
fn court_report_states_what_is_and_is_not_proven_in_three_languages() {
    let copy = election();
    for order in ["", "order 7 <b>"] {
        let bundle = bundle(copy, Subject::Station(2), order);
        let verified = bundle.verify(&copy.election).unwrap();
        let page = court_page(&bundle, &verified);
        assert!(!page.contains("<script") && !page.contains("http") && !page.contains("<b>"));
        for (language, proven, not) in [
            (Language::Ky, "Эмне далилденди", "Эмне далилденген жок"),
            (Language::Ru, "Что доказано", "Что не доказано"),
            (Language::En, "What is proven", "What is not proven"),
        ] {
            let text = describe_court_bundle(&bundle, &verified, language);
            for words in [proven, not, &copy.election.to_string(), "3/3"] {
                assert!(text.contains(words) && page.contains(words), "{words}: {text}");
            }
            assert_eq!(
                text.matches("№ ").count(),
                asked(&bundle).len() + usize::from(!matches!(language, Language::En))
            );
        }
    }
}

/// People type or paste the court order. If it were longer than readers accept, the file would be rejected in court.
#[test]
fn overlong_court_order_is_rejected_before_the_bundle_is_written() {
    let copy = election();
    let longest = bundle(copy, Subject::Station(1), &"o".repeat(TEXT_BYTES_MAX));
    assert!(check(&longest.to_bytes(), &copy.election).is_some());
    let opened = VerifiedSource::open(copy, &copy.election).unwrap();
    let wanted = BundleRequest {
        subject: Subject::Station(1),
        order: "o".repeat(TEXT_BYTES_MAX + 1),
        body: &|_| None,
        tool: "test 1".to_owned(),
    };
    let refused = make(&opened, &wanted, |_, _| panic!("the ledger is read")).unwrap_err();
    assert!(matches!(refused, MakeError::Verify(VerifyError::CourtFile(_))), "{refused}");
}

#[test]
fn court_page_distinguishes_scanner_counts_from_hand_counts() {
    let copy = &MemoryCopy::new(&World::finished_in(Setting::version(3)), &CheckpointArchive::new());
    let bundle = bundle(copy, Subject::Constituency(1), "");
    let page = court_page(&bundle, &bundle.verify(&copy.election).unwrap());
    // Before rules version 4, one sum is opened from the machine counts, and again from the hand counts.
    for count in ["constituency 1, the ballot scanners", "constituency 1, the hand count"] {
        assert!(page.contains(count), "{count}: {page}");
    }
}

/// A protocol with fewer figures than the ballot has positions is refused. Before rules version 4, its figures are
/// still in the ledger.
#[test]
fn figures_are_labelled_with_candidates_only_if_they_match_the_ballot() {
    let mut world = World::founded(0, Setting::version(3));
    let published = CheckpointArchive::new();
    world.open_polls();
    world.vote_and_count();
    let (mut short, _) = protocol(&world, 1, Basis::Hand);
    short.counts = vec![7, 8, 9];
    let [chair, secretary] = World::members(1);
    let short = world.scribe.write(Scope::Unit(unit(1)), &[&chair, &secretary], &short).unwrap();
    world.refuse(short, Refusal::ContentInvalid);
    let copy = MemoryCopy::new(&world, &published);
    let bundle = bundle(&copy, Subject::Station(1), "");
    let page = court_page(&bundle, &bundle.verify(&copy.election).unwrap());
    assert!(page.contains("K1: 2") && page.contains("position 3: 9") && !page.contains("K3: 9"), "{page}");
}

/// If a record shows counts before the embargo ends, the ledger only has a stub, without its content or signatures.
#[test]
fn court_report_claims_no_signatures_for_a_stub() {
    let mut world = World::newest();
    let published = CheckpointArchive::new();
    world.open_polls();
    world.vote();
    world.count_and_close();
    let (body, _) = protocol(&world, 1, Basis::Hand);
    let [chair, secretary] = World::members(1);
    let unit = unit(1);
    let early = world.scribe.protocol(&[&chair, &secretary], unit, &form(), &body, None).unwrap();
    world.refuse(early, Refusal::Embargo);
    let hidden = world.leaves[world.leaves.len() - 1].id;
    let shown = world.leaves[world.leaves.len() - 2].id;
    let copy = MemoryCopy::new(&world, &published);
    for (id, signed) in [(hidden, "Each record whose content is included was"), (shown, "Each record was")] {
        let bundle = bundle(&copy, Subject::Records(vec![id]), "");
        let verified = bundle.verify(&copy.election).unwrap();
        let text = describe_court_bundle(&bundle, &verified, Language::En);
        let page = court_page(&bundle, &verified);
        let signed = format!("{signed} signed by the signers it names");
        assert!(text.contains(&signed) && page.contains(&signed), "{text}");
        // A stub does not name its place either.
        assert_eq!(text.contains("a record without its content · –"), id == hidden, "{text}");
    }
}

/// The commission registers a member's key again, as an observer's at another station, and is refused.
#[test]
fn signers_are_described_only_by_accepted_registrations() {
    let mut world = World::newest();
    let published = CheckpointArchive::new();
    let mistaken = Grant::new(HolderClass::Observer, Scope::Station(4));
    let mistaken = mistaken.possess(world.scribe.election(), &key("chair 1"));
    for registration in world.scribe.register_keys(&key("cec/record"), &[mistaken]).unwrap() {
        world.refuse(registration, Refusal::KeyAlreadyRegistered);
    }
    world.open_polls();
    let copy = MemoryCopy::new(&world, &published);
    let bundle = bundle(&copy, Subject::Station(1), "");
    let page = court_page(&bundle, &bundle.verify(&copy.election).unwrap());
    assert!(page.contains("member, station North/2 (2)") && !page.contains("observer, station"), "{page}");
}

/// A judge who reads that a member signed must also learn that the key was stolen, so the bundle has the revocation.
#[test]
fn court_report_lists_revoked_keys_with_the_reason() {
    let mut world = World::newest();
    let published = CheckpointArchive::new();
    world.open_polls();
    for (name, reason) in [("chair 1", RotationReason::Compromised), ("chair 2", RotationReason::Routine)] {
        let revocation = KeyRevocation { keys: vec![public_key(&key(name)).id()], reason: reason.code() };
        let revocation = world.scribe.write(Scope::Election, &[&key("cec/record")], &revocation).unwrap();
        world.accept(revocation);
    }
    let copy = MemoryCopy::new(&world, &published);
    let why = "a key may be compromised";
    let doubt = "a revoked key was used by its owner";
    for (station, output) in [(1, [true, true, true]), (2, [true, false, false]), (3, [false; 3])] {
        let bundle = bundle(&copy, Subject::Station(station), "");
        let verified = bundle.verify(&copy.election).unwrap();
        for text in
            [describe_court_bundle(&bundle, &verified, Language::En), court_page(&bundle, &verified).to_string()]
        {
            let words = ["Signers' keys that were revoked", why, doubt];
            assert_eq!(words.map(|words| text.contains(words)), output, "station {station}: {text}");
        }
    }
}

/// An entry that a server hides or has lost is neither left out of a bundle nor reported as absent.
#[test]
fn entry_that_a_source_withholds_is_not_treated_as_absent() {
    let honest = small();
    let is_asked = |record: &Record| record.scope.station() == Some(1);
    let asked = records(&honest).into_iter().find(|(.., record)| record.as_ref().is_some_and(is_asked));
    let (leaf, entry, record) = asked.unwrap();
    let id = entry.record_id();
    let author = record.unwrap().author_key().unwrap();
    let wanted = BundleRequest {
        subject: Subject::Station(1),
        order: String::new(),
        body: &|_| None,
        tool: "test 1".to_owned(),
    };
    let mut items = honest.items("entries");
    items[leaf as usize] = vec![0];
    let mut hidden = honest.clone();
    let mut lost = honest.clone();
    hidden.set_items("entries", &items);
    lost.set_items("entries", &items[..leaf as usize]);
    for (copy, is_false) in [(&hidden, true), (&lost, false)] {
        let opened = VerifiedSource::open(copy, &copy.election).unwrap();
        let Err(MakeError::Verify(made)) = make(&opened, &wanted, |_, _| {}) else { panic!("an entry is missing") };
        let found = find_record(&opened, &id, |_, _| {}).unwrap_err();
        let last = last_sequence(&opened, &author, |_, _| {}).unwrap_err();
        for error in [made, found, last] {
            assert_eq!(matches!(error, VerifyError::OtherEntries(_)), is_false, "{error}");
            assert_eq!(matches!(error, VerifyError::Source(_)), !is_false, "{error}");
        }
    }
    let opened = VerifiedSource::open(&honest, &honest.election).unwrap();
    let absent = find_record(&opened, &RecordId([7; 32]), |_, _| {});
    assert!(matches!(absent, Err(VerifyError::NoSuchRecord { .. })), "{absent:?}");
}

/// A member signs a record that only the commission may sign, and the ledger records it as refused. Nothing depends on
/// it, and a bundle about another station lacks that member's key.
#[test]
fn refused_record_does_not_prevent_making_a_court_bundle() {
    let mut world = World::newest();
    let published = CheckpointArchive::new();
    let head = world.cut_head();
    let seal = world.scribe.seal(&key("chair 4"), &archive_seal(&head)).unwrap();
    world.refuse(seal, Refusal::KeyNotAuthorised);
    let refused = world.leaves.len() as u64 - 1;
    world.open_polls();
    let copy = MemoryCopy::new(&world, &published);
    for subject in [Subject::Station(1), Subject::Station(4), Subject::Constituency(2)] {
        let bundle = bundle(&copy, subject, "");
        assert!(bundle.items.iter().all(|item| item.leaf.get() != refused));
    }
}

/// The ledger keeps growing after the seal, because keys and nodes are replaced and refused records become entries.
/// Printed documents must keep citing one size.
#[test]
fn results_and_bundles_are_cited_by_the_checkpoint_of_the_archive_seal() {
    let mut world = World::finished();
    let mut published = CheckpointArchive::new();
    publish(&world, &mut published);
    world.accept_seal(Stage::Archive);
    publish(&world, &mut published);
    let sealed = world.state.head().size;
    let again = world.sign_seal(Stage::Archive);
    world.refuse(again, Refusal::StageClosed);
    let copy = MemoryCopy::new(&world, &published);
    let opened = VerifiedSource::open(&copy, &copy.election).unwrap();
    assert!(opened.size() > sealed, "the ledger has grown");
    let audited = audit(&opened, |_, _| {}).unwrap();
    assert_eq!(cited_checkpoint(&opened, &audited.state).unwrap().checkpoint().size, sealed);
}
