//! Reviews the drafts of a legal act, so that commands and pages give the same warnings and refusals.
//!
//! The ledger records any act that it can interpret, even one that changes nothing. Such an act stays for good and
//! misleads its readers, so it is refused here.

use super::act_types::{ActType, Cosigners, FieldKind, is_repetition};
use super::error::describe_rejection;
use super::preview::is_permanent_refusal;
use crate::author::Draft;
use tamga_labels::assessment::EvidenceFormatter;
use tamga_labels::places::unit_title;
use tamga_labels::zone::Zone;
use tamga_ledger::assessment::assess_unit;
use tamga_ledger::kinds::{ActEffect, Content, LegalAct};
use tamga_ledger::record::Scope;
use tamga_ledger::state::{RecordedAct, State, in_force};
use tamga_ledger::tally::statements::StatementStatus;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_words::{Language, say};

/// The findings about an act, for its drafter and its signers.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Review {
    /// Why the act must not be drafted.
    pub refusal: Option<ActRefusal>,
    /// The things to check before signing. No warning is listed twice.
    pub warnings: Vec<ActWarning>,
}

/// Why an act must not be drafted. The texts are translated.
#[derive(Debug, PartialEq, Eq)]
pub enum ActRefusal {
    /// The rules demand these signers. The front end says how to add them.
    Signers(Cosigners),
    /// The ledger would never accept the act.
    Rejected(String),
    /// No act of this kind can have an effect any more.
    NoEffect(String),
    /// An act in force has the same effect, and its issuer's rank is at least as high.
    Repeated(String),
}

/// Something that the signers of an act should check.
#[derive(Debug, PartialEq, Eq)]
pub struct ActWarning {
    /// A name for the kind of warning, which is the same in all languages.
    pub name: &'static str,
    /// The translated text.
    pub text: String,
}

/// Reviews the records of one act against an audited state. Other kinds of record are ignored, and so are sequence
/// numbers. An act about several places is only refused as a repetition if it changes none of them.
///
/// Refusals that later entries can lift are left to the node, because `state` may be a few entries behind.
#[must_use]
pub fn review(state: &State, drafts: &[Draft], now_ms: u64, language: Language) -> Review {
    let acts: Vec<(&Draft, LegalAct)> =
        drafts.iter().filter_map(|draft| Some((draft, Content::decode_as::<LegalAct>(draft.record()).ok()?))).collect();
    let mut review = Review::default();
    let mut new_acts = Vec::new();
    for (draft, act) in &acts {
        if act.date.as_str() > Zone::new(state.definition()).local(now_ms).date() {
            let text =
                say!(language, "This act is dated {date}, which is in the future. Check its date.", date = act.date);
            review.warn("future-date", text);
        }
        if act.effect.about().and_then(|id| state.act(id)).is_some_and(|one| one.act.effect == ActEffect::Recount) {
            let text = language.say(
                "Any recount filed under this order will be set aside, and the earlier protocol will be in force \
                 again.",
            );
            review.warn("restored-protocol", text.to_owned());
        }
        if state.act(&draft.id()).is_none() {
            new_acts.push((*draft, act));
        }
    }
    let Some(&(first, act)) = new_acts.first() else { return review };
    let Some(act_type) = ActType::find(act.effect.slug(), language) else { return review };
    if let Some(draft) = complete_draft(state, first, now_ms) {
        review.refusal = find_refusal(state, (&draft, act), &act_type, now_ms, language);
        if state.statement_status(now_ms, draft.record()) == Some(StatementStatus::Unconfirmed) {
            review.warn("unconfirmed-act", language.say("The calculation does not confirm this act.").to_owned());
        }
    }
    if act_type.has_field(FieldKind::Protocol) {
        review.warn_of_problems(state, new_acts.iter().map(|(draft, _)| draft.record().scope), language);
    }

    let standing = in_force(state.acts(), now_ms.max(act.effective_ms));
    let find = |(draft, act): &(&Draft, &LegalAct)| find_repeated(state, &standing, draft.record().scope, &act.effect);
    let repeated: Vec<&RecordedAct> = new_acts.iter().filter_map(find).collect();
    let describe = |earlier: &RecordedAct| {
        let number = &earlier.act.number;
        say!(
            language,
            "Act {number} (entry {leaf}) is in force, and already has this effect.",
            number,
            leaf = earlier.leaf
        )
    };
    // A higher issuer's decision counts for more, and outlasts the cancellation of the lower one's.
    let is_pointless =
        repeated.len() == new_acts.len() && repeated.iter().all(|one| one.act.issuer.known() >= act.issuer.known());
    match repeated.first() {
        Some(earlier) if is_pointless => {
            review.refusal.get_or_insert_with(|| ActRefusal::Repeated(describe(earlier)));
        }
        _ => repeated.iter().for_each(|earlier| review.warn("repeated-effect", describe(earlier))),
    }
    review
}

impl Review {
    fn warn(&mut self, name: &'static str, text: String) {
        let warning = ActWarning { name, text };
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    /// Lists what speaks against the protocols of the units among `scopes`.
    fn warn_of_problems(&mut self, state: &State, scopes: impl Iterator<Item = Scope>, language: Language) {
        let legal = state.legal();
        let wording = EvidenceFormatter::from_state(state, language);
        for scope in scopes {
            let Scope::Unit(unit) = scope else { continue };
            let problems = wording.describe_problems(&assess_unit(state, &legal, unit));
            if !problems.is_empty() {
                let title = unit_title(state.definition(), unit, language);
                self.warn("protocol-problems", format!("{title}. {}", problems.join(" ")));
            }
        }
    }
}

/// Gives a draft an unused sequence number and any claim that it needs, so that the rules can judge it. Returns
/// `None` if it cannot have a claim yet, which the caller reports when it adds the claim.
fn complete_draft(state: &State, draft: &Draft, now_ms: u64) -> Option<Draft> {
    let unused = state.next_number(&draft.record().author_key()?).unwrap_or(1);
    draft.clone().with_sequence(unused).ok()?.with_claim(state, now_ms).ok()
}

/// Asks the rules about a complete draft, and then the table of acts.
fn find_refusal(
    state: &State,
    (draft, act): (&Draft, &LegalAct),
    act_type: &ActType,
    now_ms: u64,
    language: Language,
) -> Option<ActRefusal> {
    match state.review_draft(now_ms, draft.bytes()) {
        Ok(Some(Verdict::Refused(Refusal::SecondSignatureMissing))) => Some(ActRefusal::Signers(Cosigners::Required)),
        Ok(Some(Verdict::Refused(Refusal::KeyNotAuthorised | Refusal::GovernanceQuorum))) => {
            // Setting aside a quorum's order takes a quorum too.
            let original = ActType::find(find_original_effect(state, &act.effect).slug(), language)?;
            let needs_quorum = original.cosigners == Cosigners::Quorum;
            Some(ActRefusal::Signers(if needs_quorum { Cosigners::Quorum } else { act_type.cosigners }))
        }
        Ok(Some(Verdict::Refused(refusal))) if is_permanent_refusal(refusal) => {
            let field = state.invalid_field(now_ms, draft.bytes()).map(|field| format!(" ({field})"));
            Some(ActRefusal::Rejected(describe_rejection(refusal, language) + &field.unwrap_or_default()))
        }
        _ => {
            let obstacle = act_type.find_obstacle(state).map(str::to_owned);
            obstacle.or_else(|| explain_low_capacity(state, draft, act, language)).map(ActRefusal::NoEffect)
        }
    }
}

/// Says so if an act grants a unit no more ballots than its admitted voters already account for.
fn explain_low_capacity(state: &State, draft: &Draft, act: &LegalAct, language: Language) -> Option<String> {
    let ActEffect::RaiseCapacity { constituency, ballots } = act.effect else { return None };
    let Scope::Unit(unit) = draft.record().scope else { return None };
    let voters = state.admitted_voters(unit, constituency).filter(|voters| *voters >= u64::from(ballots))?;
    Some(say!(language, "The unit's admitted voters already account for this many ballots. Voters: {voters}.", voters))
}

/// Returns `effect` or, if it cancels or suspends an act, the effect of the first act in that chain.
fn find_original_effect<'a>(state: &'a State, mut effect: &'a ActEffect) -> &'a ActEffect {
    while let Some(earlier) = effect.about().and_then(|id| state.act(id)) {
        effect = &earlier.act.effect;
    }
    effect
}

/// Returns an act among `standing` that already has `effect`, if every part of `scope` has one. Where there are
/// several, it returns the one whose issuer a new act must outrank.
fn find_repeated<'a>(
    state: &State,
    standing: &[&'a RecordedAct],
    scope: Scope,
    effect: &ActEffect,
) -> Option<&'a RecordedAct> {
    let places = match scope {
        Scope::Station(_) => state.units_of(scope).into_iter().map(Scope::Unit).collect(),
        _ => vec![scope],
    };
    let find_highest = |place: Scope| {
        let applies = |one: &&RecordedAct| one.scope == place || place.station().map(Scope::Station) == Some(one.scope);
        let here: Vec<&RecordedAct> = standing.iter().copied().filter(applies).collect();
        let repeated = here.iter().copied().filter(|earlier| is_repetition(state, (place, effect), earlier, &here));
        repeated.max_by_key(|earlier| earlier.act.issuer.known())
    };
    let highest: Vec<&RecordedAct> = places.into_iter().map(find_highest).collect::<Option<_>>()?;
    highest.into_iter().min_by_key(|earlier| earlier.act.issuer.known())
}
