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
use crate::drafting::{ask, listed, scribe};
use crate::duplicates::survivor_in_words;
use crate::failure::{Failure, failed, said, said_in};
use crate::output::Output;
use crate::report::audited;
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
use tamga_ledger::tally::tally_at;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_words::say;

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
    let (_, state) = audited("day", opened, Language::En, output)?;
    if let Some(leaf) = state.seal(stage) {
        return Err(said_in(|language| {
            say!(language, "the {seal} is there already, leaf {leaf}", seal = stage_word(stage, language), leaf)
        }));
    }
    let now_ms = SystemClock.now_ms();
    let (refusing, lost): (Vec<Lack>, Vec<Lack>) = lacking(stage, &state, now_ms).into_iter().partition(Lack::refuses);
    if !refusing.is_empty() {
        return Err(said_in(|language| {
            let (seal, lacking) = (stage_word(stage, language), lines(&refusing, language));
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
            let tally = tally_at(&state, now_ms).digest();
            scribe.draft(Scope::Election, commission, &results_seal(&head, tally))
        }
        Stage::Voting => {
            let with = |root| voting(&state, root, commission, opened);
            let root = admitted_root(&with(Digest([0; 32]))?, key, opened, output)?;
            return with(root);
        }
    };
    draft.map_err(failed)
}

fn voting(state: &State, root: Digest, commission: &[PublicKey], opened: &Opened<'_>) -> Result<Draft, Failure> {
    let (head, scribe) = (opened.checkpoint.checkpoint().head(), scribe(opened));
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
