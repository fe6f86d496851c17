//! Drafts stage seals. Their content is computed from the audited ledger, and missing prerequisites are reported before
//! anyone signs.
//!
//! | seal | content | source |
//! |---|---|---|
//! | all | the size and roots of the published checkpoint | the ledger source |
//! | Voting | the root over admitted voters | a node, only for the commission's key and once nothing else is missing |
//! | Voting, rules version 2 | the units that never opened | the audited ledger |
//! | Results | the digest of the tally | the audited ledger |

use crate::args::StageName;
use crate::confirm::confirmed;
use crate::drafting::{ask, commission, listed, scribe, signers};
use crate::duplicates::survivor_in_words;
use crate::failure::{Done, Failure, failed, said, said_in};
use crate::output::Output;
use crate::report::audited;
use crate::second_signature::{has_rules_4, require_second_signer};
use std::thread::sleep;
use std::time::Duration;
use tamga_client::author::{
    Draft, Lack, archive_seal, lacking, results_seal, roll_seal, sealed_in_words, stage_word, time_in_words,
    voting_seal, voting_seal_of_units,
};
use tamga_client::evidence::Language;
use tamga_client::report::surviving_copies;
use tamga_client::verify::Opened;
use tamga_keys::Key;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::tally::results_digest;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_words::say;

/// How many seconds the draft of a Voting seal waits for the nodes' tables of admissions.
const ADMISSIONS_WAIT_S: u32 = 20;

impl From<StageName> for Stage {
    fn from(name: StageName) -> Self {
        match name {
            StageName::Roll => Self::Roll,
            StageName::Voting => Self::Voting,
            StageName::Results => Self::Results,
            StageName::Archive => Self::Archive,
        }
    }
}

/// Drafts a stage's seal. Fails if the seal already exists or a prerequisite is missing.
pub(crate) fn seal(
    stage: Stage,
    commission: &[PublicKey],
    key: Option<&Key>,
    yes: bool,
    opened: &Opened<'_>,
    output: &Output,
) -> Result<Draft, Failure> {
    let language = output.language();
    // Check this before spending minutes on an audit.
    if stage == Stage::Voting && key.is_none() {
        return Err(said!(
            "a node tells the root over admitted voters to the commission's key only: give its record.key with \
             --reserve-with"
        ));
    }
    if matches!(stage, Stage::Results | Stage::Archive) {
        require_second_signer(opened, commission)?;
    }
    let (_, state) = audited("day", opened, Language::En, output)?;
    if let Some(leaf) = state.seal(stage) {
        return Err(said_in(|language| {
            say!(language, "the {seal} is there already, leaf {leaf}", seal = stage_word(stage, language), leaf)
        }));
    }
    let now_ms = SystemClock.now_ms();
    if has_rules_4(opened) {
        check_version_4(stage, commission, &state, opened, now_ms)?;
    }
    let (refusing, lost): (Vec<Lack>, Vec<Lack>) = lacking(stage, &state, now_ms).into_iter().partition(Lack::refuses);
    if !refusing.is_empty() {
        return Err(said_in(|language| {
            let seal = stage_word(stage, language);
            let lacking = lines(&refusing, language);
            say!(language, "the {seal} cannot be made yet:{lacking}", seal, lacking)
        }));
    }
    let seals_results = matches!(stage, Stage::Results | Stage::Archive);
    let survivors = if seals_results { surviving_copies(state.acts(), now_ms) } else { Vec::new() };
    for survivor in &survivors {
        eprintln!("tamga: {}", survivor_in_words(survivor, language));
    }
    if !lost.is_empty() {
        let lead = language.say("WARNING: after the seal this can no longer be added");
        eprintln!("tamga: {lead}:{}", lines(&lost, language));
    }
    if !lost.is_empty() || !survivors.is_empty() {
        confirmed(yes, sealed_in_words(stage, language), language)?;
    }
    let head = opened.checkpoint.checkpoint().head();
    let scribe = scribe(opened);
    let draft = match stage {
        Stage::Roll => scribe.draft(Scope::Election, commission, &roll_seal(&head)),
        Stage::Archive => scribe.draft(Scope::Election, commission, &archive_seal(&head)),
        Stage::Results => {
            let tally = results_digest(&state, now_ms);
            scribe.draft(Scope::Election, commission, &results_seal(&head, tally))
        }
        Stage::Voting => {
            let with = |root| voting(&state, root, commission, opened);
            let probe = with(Digest([0; 32]))?;
            let mut root = admitted_root(&probe, key, opened, output);
            // The nodes record the admissions by constituency a moment after voting ends, and the seal needs them.
            let retries = if state.units_without_admissions().next().is_some() { ADMISSIONS_WAIT_S } else { 0 };
            for _ in 0..retries {
                if root.is_ok() {
                    break;
                }
                sleep(Duration::from_secs(1));
                root = admitted_root(&probe, key, opened, output);
            }
            let root = root?;
            return with(root);
        }
    };
    draft.map_err(failed)
}

/// Checks that the holders are ready for the Roll seal, and that a quorum without the commission is not too early.
fn check_version_4(stage: Stage, keys: &[PublicKey], state: &State, opened: &Opened<'_>, now_ms: u64) -> Done {
    if stage == Stage::Roll {
        let holders = state.holders().ok_or_else(|| {
            said!("the Roll seal needs holders: name them with tamga record draft holders (docs/HOLDERS.md)")
        })?;
        let untested = state.untested_holders();
        let numbered = holders.holders.iter().zip(1..).filter(|(_, number)| untested.contains(number));
        let names: Vec<&String> = numbered.map(|(holder, _)| &holder.organisation).collect();
        if !names.is_empty() {
            return Err(said!(
                "the holders of these organisations must first run tamga holders test: {names}",
                names = listed(&names)
            ));
        }
        return Ok(());
    }
    let has_commission = signers(opened, &commission(opened))?.iter().all(|key| keys.contains(key));
    let deadline_ms = state.commission_deadline_ms(stage, now_ms);
    if !has_commission && now_ms < deadline_ms {
        return Err(said!(
            "a quorum can only seal without the commission from {time} on",
            time = time_in_words(deadline_ms)
        ));
    }
    Ok(())
}

fn voting(state: &State, root: Digest, commission: &[PublicKey], opened: &Opened<'_>) -> Result<Draft, Failure> {
    let head = opened.checkpoint.checkpoint().head();
    let scribe = scribe(opened);
    let draft = if state.rules() >= 2 {
        let units = state.never_opened().collect();
        scribe.draft(Scope::Election, commission, &voting_seal_of_units(&head, root, units))
    } else {
        scribe.draft(Scope::Election, commission, &voting_seal(&head, root))
    };
    draft.map_err(failed)
}

/// Asks a node for the root over admitted voters. It is taken on trust: only nodes can compute it before the seal.
fn admitted_root(draft: &Draft, key: Option<&Key>, opened: &Opened<'_>, output: &Output) -> Result<Digest, Failure> {
    let language = output.language();
    let answer = ask(opened, draft.record(), 1, key.map(Key::signer), language)?.ok_or_else(|| {
        said!("only a node knows the root over admitted voters: give a node's address in place of the copy")
    })?;
    answer.admitted_root.ok_or_else(|| {
        let why = answer.refusal.as_ref();
        said_in(|language| {
            let text = why.map_or("", |refusal| crate::drafting::sentence(refusal, language));
            say!(language, "the node does not tell the root over admitted voters. {text}", text)
        })
    })
}

fn lines(lacks: &[Lack], language: Language) -> String {
    lacks.iter().map(|lack| format!("\n  {}", in_words(lack, language))).collect()
}

fn in_words(lack: &Lack, language: Language) -> String {
    match lack {
        Lack::Stage { due } => {
            let seal = stage_word(*due, language);
            say!(language, "the {seal} comes first", seal)
        }
        Lack::RollParts { stations } => {
            let what = language.say("stations whose roll lacks parts").to_owned();
            format!("{what}: {}", listed(stations))
        }
        Lack::Hours { until_ms } => {
            format!("{} {}", language.say_as("seal", "voting goes on until").to_owned(), time_in_words(*until_ms))
        }
        Lack::Open { units } => {
            format!("{}: {}", language.say("units that are not closed").to_owned(), listed(units))
        }
        Lack::LastBatch { units } => {
            let what = language.say("units without their last batch of ballots").to_owned();
            format!("{what}: {}", listed(units))
        }
        Lack::NoRoll { stations } => {
            let what = language.say("stations without a roll, whose voters could not vote").to_owned();
            format!("{what}: {}", listed(stations))
        }
        Lack::NeverOpened { units } => {
            format!("{}: {}", language.say("units that never opened").to_owned(), listed(units))
        }
        Lack::Protocols { units } => {
            let what = language.say("units without a protocol of the count by hand").to_owned();
            format!("{what}: {}", listed(units))
        }
        Lack::Recounts { units } => {
            format!("{}: {}", language.say("units that wait for a recount").to_owned(), listed(units))
        }
        Lack::Totals { constituencies } => {
            let what = language.say("constituencies whose votes cast elsewhere are not opened").to_owned();
            format!("{what}: {}", listed(constituencies))
        }
        Lack::Cases { open } => {
            format!("{}: {open}", language.say("undecided complaints and incidents").to_owned())
        }
    }
}
