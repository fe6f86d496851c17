//! `tamga election sign` and `link`: the founders state in a ledger that another succeeds it.
//!
//! A link cannot be undone, and needs the commission. So the other founders state it when they sign the genesis record,
//! and the commission only once the successor runs and has its definition. A correction's link is checked as of
//! the entry that completes it, so that entry must be the commission's. Every step checks what the ledgers have
//! already, so an interrupted command can be run again.

use super::NAME;
use super::review::{ReviewedSuccessor, require_time_to_correct};
use super::revocations::build_carried_revocations;
use crate::prepare::ceremony::options::{CeremonyFilesOptions, CeremonySignOptions};
use crate::prepare::ceremony::{read_folder_draft, sign_with};
use crate::prepare::election::options::{LinkOptions, SignSuccessorOptions};
use crate::support::audit::require_any_audit;
use crate::support::confirm::confirm;
use crate::support::error::{CliResult, Failure, describe_verify_error, library_error, usage_error};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::ledger::read_accepted_records;
use crate::support::pins::resolve_addresses;
use crate::support::session::Session;
use crate::support::source::{find_ledger_address, open_source, scratch_space};
use crate::support::submit_bodies::submit_bodies;
use serde::Serialize;
use std::path::Path;
use tamga_author::author::GenesisDraft;
use tamga_labels::succession::describe_link;
use tamga_ledger::ids::{ElectionId, PublicKey};
use tamga_ledger::kinds::{Kind, Statement};
use tamga_ledger::sign::Signer;
use tamga_ledger::state::State;
use tamga_ledger::succession::{Link, LinkKind, SuccessorFault, address_statement, check_correction};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::source::Source;
use tamga_verify::verify::{VerifiedSource, VerifyError};
use tamga_words::say;

/// A drafted successor that the founders may link to the earlier ledger.
struct CheckedSuccessor {
    reviewed: ReviewedSuccessor,
    draft: GenesisDraft,
}

impl CheckedSuccessor {
    /// Checks the draft in a ceremony folder against the earlier ledger.
    fn new(earlier: &VerifiedSource<'_>, folder: &Path, session: &Session) -> Result<Self, Failure> {
        let (draft, definition) = read_folder_draft(folder, session)?;
        let checked = Self { reviewed: ReviewedSuccessor::new(earlier, &definition, session)?, draft };
        if checked.find_link(checked.state()).is_none() {
            checked.reviewed.earlier.require_unreplaced()?;
            checked.check_correction()?;
        }
        Ok(checked)
    }

    /// Checks what every reader will check of a correction whose link is completed now.
    fn check_correction(&self) -> CliResult {
        if self.reviewed.follows.kind != LinkKind::Correction {
            return Ok(());
        }
        require_time_to_correct(self.state())?;
        let now = (self.state().size().get(), SystemClock.now_ms().max(self.state().time_ms()));
        let ReviewedSuccessor { plan, earlier, .. } = &self.reviewed;
        check_correction(earlier.trust(), now, self.draft.election(), plan.definition()).map_err(library_error)
    }

    fn state(&self) -> &State {
        self.reviewed.earlier.state()
    }

    fn find_link(&self, state: &State) -> Option<Link> {
        state.links().into_iter().find(|link| link.successor == self.draft.election_id())
    }

    fn statement(&self) -> Statement {
        self.reviewed.follows.kind.to_statement(&self.draft.election_id()).to_statement()
    }

    /// Returns the organisation that has this record key in the earlier ledger, and whether it is the commission.
    fn find_signer(&self, key: &PublicKey) -> Result<(&str, bool), Failure> {
        let trust = self.reviewed.earlier.trust();
        let found = trust.registry().organisations().find(|(_, entry)| entry.record_key == *key);
        let (name, _) = found.ok_or_else(|| {
            usage_error!("cli.not_a_record_key", "this is no organisation's current record key in the earlier ledger")
        })?;
        Ok((name, trust.election().organisations.first().is_some_and(|commission| commission.name == name)))
    }

    /// Returns those of the Statements that the organisation has not signed yet.
    fn select_unsigned(&self, organisation: &str, mut statements: Vec<Statement>) -> Vec<Statement> {
        statements.retain(|statement| !self.state().list_joint_signers(statement).contains(&organisation));
        statements
    }
}

/// Checks a drafted successor, shows what it changes, and returns the Statement with which `organisations` link it.
/// They must not include the commission, which has to see the successor running first.
pub(crate) fn review_link(
    earlier: &VerifiedSource<'_>,
    folder: &Path,
    organisations: &[String],
    session: &Session,
) -> Result<Statement, Failure> {
    if earlier.trust.election().organisations.first().is_some_and(|first| organisations.contains(&first.name)) {
        return Err(usage_error!(
            "cli.commission_links_last",
            "the commission signs with tamga election link, which checks that the successor is running"
        ));
    }
    let checked = CheckedSuccessor::new(earlier, folder, session)?;
    checked.reviewed.describe(session.language()).iter().for_each(|line| session.print_notice(line));
    Ok(checked.statement())
}

pub(super) fn sign(arguments: &SignSuccessorOptions, session: &Session) -> CliResult {
    let SignSuccessorOptions { place, folder, id, key, passphrase } = arguments;
    let source = open_source(&place.source, session)?;
    let earlier = VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let checked = CheckedSuccessor::new(&earlier, folder, session)?;
    let state_link = |signer: &dyn Signer| {
        // A repeat election may have founders that the earlier ledger lacks.
        let Ok((organisation, false)) = checked.find_signer(&signer.public_key()) else { return Ok(()) };
        submit_bodies(&earlier, &checked.select_unsigned(organisation, vec![checked.statement()]), signer, session)
    };
    let papers = CeremonyFilesOptions::for_folder(folder);
    let keys = vec![key.clone()];
    let signing = CeremonySignOptions { papers, id: *id, keys, passphrase: passphrase.clone(), out: None };
    let changes = checked.reviewed.describe(session.language());
    sign_with(&signing, Some((checked.draft.election_id(), &changes[..])), &state_link, session)
}

#[derive(Serialize)]
struct LinkOutput<'a> {
    successor: ElectionId,
    /// The organisations that have stated the link.
    signed: Vec<&'a str>,
    /// The link, once it is complete.
    link: Option<Link>,
}

pub(super) fn link(arguments: &LinkOptions, session: &Session) -> CliResult {
    let language = session.language();
    let place = &arguments.place;
    let source = open_source(&place.source, session)?;
    let earlier = open_ledger(&*source, &place.pinned.genesis, session)?;
    let checked = CheckedSuccessor::new(&earlier, &arguments.folder, session)?;
    let successor = checked.draft.election_id();
    let (running, mut statements) = find_nodes(&arguments.addresses, &successor, session)?;
    let is_new = checked.find_link(checked.state()).is_none();
    if is_new {
        confirm_changes(&checked.reviewed, arguments.yes, session)?;
    }
    let mode = ElectionMode::from_trust(&earlier.trust);
    let key = load_record_key(&arguments.key, mode, &arguments.passphrase, session)?;
    let (organisation, is_commission) = checked.find_signer(&key.signer().public_key())?;
    if is_commission {
        submit_missing_parts(&*running, &checked, key.signer(), session)?;
    }
    copy_revocations(&earlier, &*running, &checked, key.signer(), session)?;
    if is_new {
        // The steps above take time, and the opening hour may have come.
        checked.check_correction()?;
        if is_commission && checked.reviewed.follows.kind == LinkKind::Correction {
            require_last_signer(checked.state(), &checked.statement(), organisation)?;
        }
    }
    statements.push(checked.statement());
    submit_bodies(&earlier, &checked.select_unsigned(organisation, statements), key.signer(), session)?;

    let latest = require_any_audit(NAME, &open_ledger(&*source, &place.pinned.genesis, session)?, session)?;
    let signed = latest.state().list_joint_signers(&checked.statement());
    let content = LinkOutput { successor, signed, link: checked.find_link(latest.state()) };
    if let Some(late) = content.link.as_ref().filter(|link| link.kind == LinkKind::Correction && !link.replaces) {
        return Err(session.report_failed_check(NAME, None, &content, || describe_link(late, &[], language)));
    }
    let outcome = if content.link.is_some() { "linked" } else { "signed" };
    session.print(NAME, outcome, &content, || match &content.link {
        Some(link) => describe_link(link, &[], language),
        None => say!(
            language,
            "Signed so far: {names}. The link needs a quorum with the commission: the others run this command too.",
            names = content.signed.join(", ")
        ),
    });
    Ok(())
}

/// Fails unless the commission's signature completes the link. Otherwise a founder's offline draft could complete it
/// unchecked, when the correction's polls have opened or a record key has changed, and no reader would follow it.
fn require_last_signer(state: &State, link: &Statement, commission: &str) -> CliResult {
    let mut signers = state.list_joint_signers(link);
    if !signers.contains(&commission) {
        signers.push(commission);
    }
    if state.is_quorum(&signers) {
        return Ok(());
    }
    let missing = state.nodes().organisations().map(|(name, _)| name).filter(|name| !signers.contains(name));
    Err(usage_error!(
        "cli.link_lacks_founders",
        "the commission signs a correction's link last, and these founders have not signed it: {names}. Once enough of \
         them have, repeat this step",
        names = missing.collect::<Vec<_>>().join(", ")
    ))
}

fn open_ledger<'a>(source: &'a dyn Source, id: &ElectionId, session: &Session) -> Result<VerifiedSource<'a>, Failure> {
    Ok(VerifiedSource::open(source, id)?.with_scratch(scratch_space(session.disk())))
}

/// Shows what the successor changes, and asks before keys are lost that the founders may not have seen.
fn confirm_changes(reviewed: &ReviewedSuccessor, yes: bool, session: &Session) -> CliResult {
    let language = session.language();
    reviewed.describe(language).iter().for_each(|line| session.print_early(line));
    let later = reviewed.describe_later_keys(language);
    if later.is_empty() {
        return Ok(());
    }
    let effect = say!(
        language,
        "keys that were registered after the definition was made are lost, and must be registered again. {stations}",
        stations = later.join("; ")
    );
    confirm(yes, &effect, session)
}

/// Returns a node that runs the successor, and the Statements that give all its addresses. An address that serves
/// another ledger is an error, and one that does not answer is not.
fn find_nodes(
    places: &[String],
    successor: &ElectionId,
    session: &Session,
) -> Result<(Box<dyn Source>, Vec<Statement>), Failure> {
    let mut running = None;
    let mut statements = Vec::new();
    for place in places {
        for address in resolve_addresses(place, &**session.disk()).map_err(library_error)? {
            let address = find_ledger_address(&address);
            let url = address.split('#').next().unwrap_or_default().trim_end_matches('/');
            let statement = address_statement(successor, url).ok_or_else(|| {
                usage_error!("cli.not_a_public_address", "{url} is not an address such as https://HOST:PORT", url)
            })?;
            let source = open_source(&address, session)?;
            let node = VerifiedSource::open(&*source, successor).and_then(|_| Ok(source.node()?));
            match node {
                Ok(node) => running = running.or(node.map(|_| source)),
                Err(error) if error.is_out_of_reach() => {
                    session.print_notice(&describe_verify_error(&error, session.language()));
                }
                Err(error) => return Err(error.into()),
            }
            if !statements.contains(&statement) {
                statements.push(statement);
            }
        }
    }
    let running = running.ok_or_else(|| {
        usage_error!(
            "cli.successor_not_running",
            "no node of the successor answers at these addresses: start them first"
        )
    })?;
    Ok((running, statements))
}

fn submit_missing_parts(
    source: &dyn Source,
    checked: &CheckedSuccessor,
    commission: &dyn Signer,
    session: &Session,
) -> CliResult {
    let successor = open_ledger(source, &checked.draft.election_id(), session)?;
    let accepted = read_accepted_records(&successor, Kind::DefinitionPart, session)?.len();
    submit_bodies(&successor, checked.reviewed.plan.parts().get(accepted..).unwrap_or_default(), commission, session)
}

/// Audits the successor, and revokes in it the carried keys that the earlier ledger has revoked since.
fn copy_revocations(
    earlier: &VerifiedSource<'_>,
    source: &dyn Source,
    checked: &CheckedSuccessor,
    signer: &dyn Signer,
    session: &Session,
) -> CliResult {
    let successor = open_ledger(source, &checked.draft.election_id(), session)?;
    let audited = require_any_audit(NAME, &successor, session)?;
    if !audited.state().is_defined() {
        return Err(VerifyError::from(SuccessorFault::Undefined).into());
    }
    let uncopied = audited.state().uncopied_revocations(checked.state());
    let uncopied = if audited.state().definition().carried_keys().is_some() { uncopied } else { Vec::new() };
    submit_bodies(&successor, &build_carried_revocations(earlier, &uncopied)?, signer, session)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::record::Scope;
    use tamga_test_election::protocols::ProtocolsPlan;

    #[test]
    fn commission_signs_a_correction_only_if_that_completes_the_link() {
        let mut world = ProtocolsPlan::new().found();
        let commission = world.state.election().unwrap().organisations[0].name.clone();
        let link = LinkKind::Correction.to_statement(&ElectionId([7; 32])).to_statement();
        for founder in [2, 3] {
            assert!(require_last_signer(&world.state, &link, &commission).is_err());
            assert!(world.by_organisations(&[founder], Scope::Election, &link).is_accepted());
        }
        assert!(require_last_signer(&world.state, &link, &commission).is_ok());
    }
}
