//! Tests that commands and forms draft the same acts, and refuse those that can have no effect.

use super::acts::{ActForm, read};
use super::page::Page;
use super::tests::{counted, open_page};
use super::{act_fields, describe, late_admissions};
use clap::{Command, FromArgMatches as _, Subcommand as _};
use std::collections::BTreeSet;
use tamga_author::author::{Draft, time_in_words};
use tamga_author::drafting::{ActRefusal, ActScopes, ActType, Cosigners, FieldKind, Review, review};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Basis, Issuer, LegalAct, Stage};
use tamga_ledger::record::Scope;
use tamga_test_election::planned::{Plan4, legal_act};
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{World, ballot_number, late, public, record_key, unit};
use tamga_web::FormData;
use tamga_words::Language;
use tamga_workflows::record::options::RecordRequest;
use tamga_workflows::support::error::describe_failure;
use tamga_workflows::support::outcome::Outcome;

/// Stands for the copy's folder among a command's arguments.
const LEDGER: &str = "LEDGER";
const DOCUMENT: &str = "A decision.";
/// Far enough ahead for a warning by the test's clock and by the system's.
const DATE: &str = "2205-12-05";

fn enact(world: &mut World, signers: &[u32], scope: Scope, effect: ActEffect) -> RecordId {
    let act = legal_act(&world.sequence.to_string(), Issuer::Central, effect);
    let verdict = world.by_organisations(signers, scope, &act);
    assert!(verdict.is_accepted(), "{act:?}: {verdict}");
    world.state.acts().last().unwrap().id
}

/// Returns a ledger whose station 1 has four late admissions to confirm.
fn found_with_late_admissions() -> World {
    let mut world = World::sealed_without_courier(&late::plan(6));
    (2..6).for_each(|number| assert!(world.identify_offline(1, 1, number).is_accepted()));
    assert!(world.close_by_majority(6).is_accepted());
    world
}

/// Returns a ledger whose declared winner, candidate 1, has given up the seat.
fn found_with_vacant_seat() -> World {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 100)]).found();
    assert!(world.publish(1, &[50, 30, 10, 0, 0]).is_accepted() && world.seal_voting_4().is_accepted());
    enact(&mut world, &[1], Scope::Constituency(1), ActEffect::Elect { positions: vec![1] });
    enact(&mut world, &[1], Scope::Constituency(1), ActEffect::Withdraw { position: 1 });
    world
}

/// The same act, as a command's arguments and as a form.
struct Request {
    words: Vec<String>,
    form: Vec<(String, String)>,
}

impl Request {
    /// Fills in an act about constituency 1 or station 1.
    fn new(world: &World, act_type: &ActType) -> Self {
        let mut request = Self { words: vec![act_type.name.to_owned()], form: Vec::new() };
        let station = world.state.definition().station_code(1);
        let until = time_in_words(world.state.definition().station(1).unwrap().closes_ms + 3_600_000);
        let earlier = world.state.acts().last().unwrap().id.to_string();
        for (index, field) in act_type.fields.iter().enumerate() {
            let position = index as u32 + 1;
            match field.kind {
                FieldKind::EarlierAct => request.add(&[&earlier], &[("act", &earlier)]),
                FieldKind::Protocol => {}
                FieldKind::Candidate { .. } | FieldKind::Winners => {
                    let number = ballot_number(position).to_string();
                    request.add(&[&number], &[(&format!("candidate{index}"), &format!("1-{position}"))]);
                }
                FieldKind::Ranking => request.add(&["3", "2"], &[("candidate0", "1-2"), ("candidate1", "1-1")]),
                FieldKind::ClosingTime => request.add(&[&until[..16]], &[("until", &until[..16])]),
                FieldKind::Constituency => request.add(&["--for", "1"], &[("constituency", "1")]),
                FieldKind::Ballots => request.add(&["--ballots", "40"], &[("ballots", "40")]),
                FieldKind::Admissions => request.add(&["4"], &[]),
            }
        }
        request.add(&[LEDGER], &[]);
        let has_box = world.state.definition().station(1).unwrap().units.len() > 1;
        let room = if has_box { format!("{station}/1") } else { station.clone() };
        match act_type.scopes {
            ActScopes::Election => {}
            ActScopes::Constituency => request.add(&["--constituency", "1"], &[("place", "c1")]),
            ActScopes::Station | ActScopes::AnyPlace => request.add(&["--station", &station], &[("place", &station)]),
            ActScopes::Unit => request.add(&["--station", &station, "--unit", "1"], &[("place", &room)]),
        }
        let signers = match act_type.cosigners {
            Cosigners::OnlyForQuorum | Cosigners::Optional => 1,
            Cosigners::Required => 2,
            Cosigners::Quorum => 3,
        };
        for organisation in &world.state.election().unwrap().organisations[..signers] {
            request.add(&["--by", &organisation.name], &[]);
        }
        for organisation in &world.state.election().unwrap().organisations[1..signers] {
            request.add(&[], &[("with", &organisation.name)]);
        }
        request.add(
            &["--number", "A-7", "--date", DATE, "--issuer", "central", "--final", "--sequence", "1000"],
            &[("number", "A-7"), ("date", DATE), ("issuer", "4"), ("final", "on"), ("text", DOCUMENT)],
        );
        request
    }

    fn add(&mut self, words: &[&str], fields: &[(&str, &str)]) {
        self.words.extend(words.iter().map(|word| (*word).to_owned()));
        self.form.extend(fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    }

    /// Returns the command's draft and warnings, or its error.
    fn run_command(&self, world: &World) -> Result<(Draft, Vec<String>), String> {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name).display().to_string();
        world.write_copy(&folder.path().join("copy"));
        std::fs::write(path("act.txt"), DOCUMENT).unwrap();
        let genesis = world.state.election_id().to_string();
        let copy = path("copy");
        let own = self.words.iter().map(|word| if word == LEDGER { &copy } else { word }).map(String::as_str);
        let files: [&str; 6] = ["--genesis", &genesis, "--document", &path("act.txt"), "--out", &path("act.cbor")];
        let words = ["record", "draft", "act"].into_iter().chain(own).chain(files);
        let matches = RecordRequest::augment_subcommands(Command::new("record")).try_get_matches_from(words).unwrap();
        let request = RecordRequest::from_arg_matches(&matches).unwrap();
        let outcome = Outcome::collect(Language::En, None, |session| tamga_workflows::record::run(&request, session));
        outcome.result.map_err(|failure| describe_failure(&failure, Language::En))?;
        let warnings = outcome.notices.iter().filter_map(|notice| notice.strip_prefix("WARNING: ")).map(str::to_owned);
        Ok((Draft::from_bytes(&std::fs::read(path("act.cbor")).unwrap()).unwrap(), warnings.collect()))
    }

    /// Returns the form's draft as the queue would hold it and its warnings, or the form's errors.
    fn submit_form(&self, page: &Page) -> Result<(Draft, Vec<String>), String> {
        let mut form: FormData = self.form.iter().cloned().collect();
        let drafts = read(page, &ActForm::find(page, &self.words[0]).unwrap(), &mut form);
        let drafts =
            drafts.filter(|_| !form.has_errors()).ok_or_else(|| form.render_errors(page.language).into_string())?;
        let draft = drafts[0].clone().with_claim(page.state(), page.now_ms).map_err(|error| error.to_string())?;
        if let Some(refusal) = page.state().outcome_refusal(page.now_ms, draft.record()) {
            return Err(refusal.to_string());
        }
        let html = describe::render_review(page, &drafts).into_string();
        let warnings = html.split_terminator("</p>").map(|notice| notice.rsplit('>').next().unwrap().to_owned());
        Ok((draft, warnings.collect()))
    }
}

#[test]
fn every_act_has_the_same_bytes_and_warnings_by_command_and_by_form() {
    let mut recounting = counted(6, &[9, 3, 0, 0, 0]);
    enact(&mut recounting, &[1], Scope::Station(1), ActEffect::Recount);
    let open = World::open_4(&Plan4::newest(), &[1]);
    let mut drafted = BTreeSet::new();
    let mut refused = BTreeSet::new();
    for world in
        [open, counted(6, &[9, 3, 0, 0, 0]), recounting, found_with_late_admissions(), found_with_vacant_seat()]
    {
        let (page, _folder) = open_page(&world);
        for act_type in ActType::list(Language::En) {
            let name = act_type.name;
            let request = Request::new(&world, &act_type);
            match (request.run_command(&world), request.submit_form(&page)) {
                (Ok((by_command, warnings)), Ok((by_form, shown))) => {
                    let [command, form] = [&by_command, &by_form].map(Draft::record);
                    assert_eq!((command.scope, &command.signers), (form.scope, &form.signers), "{name}");
                    assert_eq!((command.kind_version, &command.body), (form.kind_version, &form.body), "{name}");
                    assert_eq!(describe::read_act(form).unwrap().effect.slug(), name);
                    assert!(shown[0].contains("in the future"), "{name}: {shown:?}");
                    assert_eq!(warnings, shown, "{name}");
                    drafted.insert(name);
                }
                (Err(_), Err(_)) => {
                    refused.insert(name);
                }
                (command, form) => panic!("{name}: by command {:?}, by form {:?}", command.err(), form.err()),
            }
        }
    }
    assert_eq!(drafted, ActType::list(Language::En).iter().map(|act_type| act_type.name).collect());
    assert!(["extend", "recount", "withdraw", "open-sum"].iter().all(|name| refused.contains(name)), "{refused:?}");
}

fn review_act(world: &World, signers: &[u32], issuer: Issuer, places: &[Scope], effect: &ActEffect) -> Review {
    let (page, _folder) = open_page(world);
    let signers: Vec<_> = signers.iter().map(|number| public(&record_key(*number))).collect();
    let act = LegalAct { date: "2020-01-01".to_owned(), ..legal_act("A-7", issuer, effect.clone()) };
    let drafts: Vec<_> = places.iter().map(|scope| page.builder().draft(*scope, &signers, &act).unwrap()).collect();
    review(&world.state, &drafts, world.time_ms, Language::En)
}

/// Checks that an act is refused exactly while an earlier one with the same effect is in force.
fn assert_refused_only_as_repetition(world: &mut World, signers: &[u32], scope: Scope, effect: &ActEffect) {
    let refuse = |world: &World| review_act(world, signers, Issuer::Central, &[scope], effect).refusal;
    assert_eq!(refuse(world), None, "{effect:?}");
    let first = enact(world, signers, scope, effect.clone());
    assert!(matches!(refuse(world), Some(ActRefusal::Repeated(_))), "{effect:?}: {:?}", refuse(world));
    enact(world, &[1, 2, 3], Scope::Election, ActEffect::Cancel { act: first });
    assert_eq!(refuse(world), None, "{effect:?}");
}

#[test]
fn every_act_is_refused_while_an_earlier_one_has_its_effect() {
    let constituency = Scope::Constituency(1);
    let room = Scope::Unit(unit(1));
    let mut checked = BTreeSet::new();
    let mut check = |world: &mut World, signers: &[u32], scope, effect: ActEffect| {
        assert_refused_only_as_repetition(world, signers, scope, &effect);
        checked.insert(effect.slug());
    };
    let mut world = counted(6, &[9, 3, 0, 0, 0]);
    let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
    check(&mut world, &[1], constituency, ActEffect::Elect { positions: vec![1] });
    check(&mut world, &[1], Scope::Station(1), ActEffect::Annul);
    check(&mut world, &[1], constituency, ActEffect::Annul);
    check(&mut world, &[1], Scope::Station(1), ActEffect::Recount);
    check(&mut world, &[1], constituency, ActEffect::Strike { position: 2 });
    check(&mut world, &[1], constituency, ActEffect::Withdraw { position: 2 });
    check(&mut world, &[1], constituency, ActEffect::Lot { order: vec![2, 3] });
    check(&mut world, &[1, 2], room, ActEffect::RaiseCapacity { constituency: 1, ballots: 40 });
    check(&mut world, &[1, 2], room, ActEffect::Confirm { protocol });
    check(&mut world, &[1, 2, 3], constituency, ActEffect::OpenSum);
    let act = enact(&mut world, &[1], room, ActEffect::Annul);
    check(&mut world, &[1], Scope::Election, ActEffect::Cancel { act });
    check(&mut world, &[1], Scope::Election, ActEffect::Suspend { act });

    let mut open = World::open_4(&Plan4::newest(), &[1]);
    let until_ms = open.state.definition().station(1).unwrap().closes_ms + 3_600_000;
    check(&mut open, &[1], Scope::Station(1), ActEffect::Extend { until_ms });
    check(&mut found_with_late_admissions(), &[1, 2], room, ActEffect::ConfirmAdmissions { admissions: 4 });
    check(&mut found_with_vacant_seat(), &[1], constituency, ActEffect::Succeed { vacated: 1, successor: 2 });
    assert_eq!(checked, ActType::list(Language::En).iter().map(|act_type| act_type.name).collect());
}

#[test]
fn repeated_annulment_only_warns_if_its_issuer_is_higher_or_it_covers_more() {
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    enact(&mut world, &[1], Scope::Station(1), ActEffect::Annul);
    let annul = |issuer, places: &[Scope]| review_act(&world, &[1], issuer, places, &ActEffect::Annul);
    assert!(matches!(annul(Issuer::Precinct, &[Scope::Unit(unit(1))]).refusal, Some(ActRefusal::Repeated(_))));
    for found in [annul(Issuer::Court, &[Scope::Station(1)]), annul(Issuer::Central, &[1, 2].map(Scope::Station))] {
        let names: Vec<_> = found.warnings.iter().map(|warning| warning.name).collect();
        assert_eq!((found.refusal, names), (None, vec!["repeated-effect"]));
    }
}

#[test]
fn sealed_vote_cannot_be_extended_and_an_archived_ledger_takes_no_act() {
    let mut world = counted(6, &[9, 3, 0, 0, 0]);
    let until_ms = world.state.definition().station(1).unwrap().closes_ms + 3_600_000;
    let refuse =
        |world: &World, effect| review_act(world, &[1], Issuer::Supreme, &[Scope::Station(1)], &effect).refusal;
    assert!(matches!(refuse(&world, ActEffect::Extend { until_ms }), Some(ActRefusal::NoEffect(_))));
    assert!(matches!(refuse(&world, ActEffect::OpenSum), Some(ActRefusal::Rejected(_))));
    for stage in [Stage::Results, Stage::Archive] {
        assert_eq!(refuse(&world, ActEffect::Annul), None);
        assert!(world.seal_by(&[1, 2], stage).is_accepted());
    }
    assert!(matches!(refuse(&world, ActEffect::Annul), Some(ActRefusal::Rejected(_))));
}

#[test]
fn capacity_can_only_be_raised_above_the_admitted_voters() {
    let world = counted(6, &[9, 3, 0, 0, 0]);
    let admitted = u32::try_from(world.state.admitted_voters(unit(1), 1).unwrap()).unwrap();
    let refuse = |ballots| {
        let effect = ActEffect::RaiseCapacity { constituency: 1, ballots };
        review_act(&world, &[1, 2], Issuer::Central, &[Scope::Unit(unit(1))], &effect).refusal
    };
    assert!(matches!(refuse(admitted), Some(ActRefusal::NoEffect(_))), "{:?}", refuse(admitted));
    assert_eq!(refuse(admitted + 1), None);
}

#[test]
fn review_names_the_signers_that_the_rules_demand() {
    let mut world = counted(6, &[9, 3, 0, 0, 0]);
    let order = enact(&mut world, &[1, 2, 3], Scope::Constituency(1), ActEffect::OpenSum);
    let raise = ActEffect::RaiseCapacity { constituency: 1, ballots: 40 };
    for (signer, scope, effect, needed) in [
        (2, Scope::Station(1), ActEffect::Annul, Cosigners::OnlyForQuorum),
        (1, Scope::Unit(unit(1)), raise, Cosigners::Required),
        (1, Scope::Constituency(1), ActEffect::OpenSum, Cosigners::Quorum),
        (1, Scope::Election, ActEffect::Cancel { act: order }, Cosigners::Quorum),
    ] {
        let refusal = review_act(&world, &[signer], Issuer::Central, &[scope], &effect).refusal;
        assert_eq!(refusal, Some(ActRefusal::Signers(needed)), "{effect:?}");
    }
}

#[test]
fn late_admissions_lead_from_the_stations_page_to_a_confirmation() {
    let mut world = World::sealed_without_courier(&late::plan(6));
    (2..6).for_each(|number| assert!(world.identify_offline(1, 1, number).is_accepted()));
    let status = |world: &World| late_admissions::render_status(&open_page(world).0, unit(1)).into_string();
    let unsigned = status(&world);
    assert!(unsigned.contains("not signed for: 4.") && !unsigned.contains("/acts/new"), "{unsigned}");
    assert!(world.close_by_majority(6).is_accepted());
    let signed = status(&world);
    assert!(signed.contains("admissions: 4; possible double votes: 1"), "{signed}");
    assert!(signed.contains("/acts/new/confirm-admissions?place=North%2F2"), "{signed}");

    let (page, _folder) = open_page(&world);
    let mut form: FormData = [("place".to_owned(), "North/2".to_owned())].into_iter().collect();
    let act_type = ActType::find("confirm-admissions", Language::En).unwrap();
    assert!(act_fields::render(&page, &act_type, &form).into_string().contains("value=\"North/2\""));
    let (scope, effect) = act_fields::read(&page, &act_type, &mut form).unwrap().remove(0);
    let act = legal_act("1", Issuer::Central, effect);
    let shown = describe::render_act(&page, scope, &act).into_string();
    assert!([">2<", ">4<", "also admitted at", ">1<"].iter().all(|words| shown.contains(words)), "{shown}");
    assert!(world.by_organisations(&[1, 2], scope, &act).is_accepted());
    let confirmed = status(&world);
    assert!(confirmed.contains("admissions: 4; double votes: 1") && !confirmed.contains("/acts/new"));
}
