//! The table of legal acts. The command `tamga record draft act` and the console's forms are both built from it.
//!
//! A front end reads each of a type's [`fields`](ActType::fields) into [`ActValues`], and never names an act itself.

use tamga_ledger::assessment::Agreement;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Basis, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::{RecordedAct, State};
use tamga_words::Language;

/// One kind of legal act, with its texts in one language.
#[derive(Debug, Clone)]
pub struct ActType {
    /// The name in commands and URLs. It equals [`ActEffect::slug`].
    pub name: &'static str,
    /// The title of its form.
    pub title: &'static str,
    /// The description of its command.
    pub help: &'static str,
    /// The places that it can apply to.
    pub scopes: ActScopes,
    /// The values that its effect needs.
    pub fields: Vec<ActField>,
    /// The signers besides the author.
    pub cosigners: Cosigners,
    /// Explains an effect on the result that only shows once the act is recorded.
    pub note: Option<&'static str>,
    /// A stage of the election in which no such act can have an effect, and the explanation.
    obstacle: Option<Obstacle>,
    build: fn(ActValues) -> Option<ActEffect>,
}

#[derive(Debug, Clone, Copy)]
struct Obstacle {
    applies: fn(&State) -> bool,
    reason: &'static str,
}

/// The places that a kind of act can apply to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActScopes {
    /// The whole election.
    Election,
    /// A constituency.
    Constituency,
    /// A station, or one of its units.
    Station,
    /// A unit.
    Unit,
    /// A constituency, a station or a unit.
    AnyPlace,
}

/// Specifies who must sign a record in addition to its author.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cosigners {
    /// No other signer is needed if the author is a commission. Other organisations can sign instead of the commission
    /// if they form a quorum.
    OnlyForQuorum,
    /// Like `OnlyForQuorum`, but a commission may add signers, because some records of this kind need them.
    Optional,
    /// A second organisation must sign.
    Required,
    /// The signers must form a quorum of organisations.
    Quorum,
}

/// One value of an act's effect.
#[derive(Debug, Clone, Copy)]
pub struct ActField {
    /// The value's meaning.
    pub kind: FieldKind,
    /// The value's name in `--help`. It is unique within the act.
    pub placeholder: &'static str,
    /// The value's description in `--help`.
    pub help: &'static str,
}

/// A field's meaning, which decides how a front end asks for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FieldKind {
    /// A recorded act, for [`ActValues::record`].
    EarlierAct,
    /// The unit's hand protocol in force, for [`ActValues::record`].
    Protocol,
    /// One candidate, who is added to [`ActValues::positions`].
    Candidate {
        /// The field's label in a form.
        label: &'static str,
    },
    /// One candidate for each seat, or fewer, for [`ActValues::positions`].
    Winners,
    /// At least two candidates in order, for [`ActValues::positions`].
    Ranking,
    /// A station's new closing time, for [`ActValues::until_ms`].
    ClosingTime,
    /// A constituency's number, for [`ActValues::constituency`].
    Constituency,
    /// A number of ballots, for [`ActValues::count`].
    Ballots,
    /// The number of the unit's late admissions, for [`ActValues::count`].
    Admissions,
}

/// The values that a front end has read for an act's fields.
#[derive(Debug, Clone, Default)]
pub struct ActValues {
    /// The record that the act refers to.
    pub record: Option<RecordId>,
    /// Candidates' ballot positions, in the order of the fields.
    pub positions: Vec<u32>,
    /// A time, in milliseconds since the Unix epoch.
    pub until_ms: Option<u64>,
    /// A constituency other than the act's own scope.
    pub constituency: Option<u32>,
    /// A number of ballots or admissions.
    pub count: Option<u32>,
}

impl ActType {
    /// Lists every kind of act.
    #[must_use]
    pub fn list(language: Language) -> Vec<Self> {
        let groups = [
            list_annulments(language),
            list_candidacies(language),
            list_orders(language),
            list_declarations(language),
            list_confirmations(language),
            list_late_remedies(language),
        ];
        groups.into_iter().flatten().collect()
    }

    /// Returns the kind of act with this [`name`](Self::name).
    #[must_use]
    pub fn find(name: &str, language: Language) -> Option<Self> {
        Self::list(language).into_iter().find(|act_type| act_type.name == name)
    }

    /// Builds the act's effect. Returns `None` if a field has no value.
    #[must_use]
    pub fn build_effect(&self, values: ActValues) -> Option<ActEffect> {
        (self.build)(values)
    }

    /// Returns whether one of the act's fields is of this kind.
    #[must_use]
    pub fn has_field(&self, kind: FieldKind) -> bool {
        self.fields.iter().any(|field| field.kind == kind)
    }

    /// Returns whether the act cannot take effect later. The rules demand this of all that two organisations vouch for.
    #[must_use]
    pub fn is_immediate(&self) -> bool {
        self.cosigners == Cosigners::Required
    }

    /// Explains why no act of this kind can have an effect any more, if that is so.
    #[must_use]
    pub fn find_obstacle(&self, state: &State) -> Option<&'static str> {
        self.obstacle.filter(|obstacle| (obstacle.applies)(state)).map(|obstacle| obstacle.reason)
    }

    /// Creates an act without fields that the commission signs alone.
    fn new(name: &'static str, scopes: ActScopes, build: fn(ActValues) -> Option<ActEffect>) -> Self {
        let cosigners = Cosigners::OnlyForQuorum;
        Self { name, title: "", help: "", scopes, fields: Vec::new(), cosigners, note: None, obstacle: None, build }
    }
}

const fn field(kind: FieldKind, placeholder: &'static str, help: &'static str) -> ActField {
    ActField { kind, placeholder, help }
}

fn list_annulments(language: Language) -> Vec<ActType> {
    let earlier = field(FieldKind::EarlierAct, "ACT", language.say_as("help", "The record id of the earlier act"));
    vec![
        ActType {
            title: language.say("Annul a vote"),
            help: language.say_as("help", "Annul the vote in a constituency, station or unit"),
            ..ActType::new("annul", ActScopes::AnyPlace, |_| Some(ActEffect::Annul))
        },
        ActType {
            title: language.say("Cancel an act"),
            help: language.say_as("help", "Cancel an earlier act"),
            fields: vec![earlier],
            cosigners: Cosigners::Optional,
            ..ActType::new("cancel", ActScopes::Election, |values| Some(ActEffect::Cancel { act: values.record? }))
        },
        ActType {
            title: language.say("Suspend an act"),
            help: language.say_as("help", "Suspend an earlier act until this one is cancelled"),
            fields: vec![earlier],
            cosigners: Cosigners::Optional,
            ..ActType::new("suspend", ActScopes::Election, |values| Some(ActEffect::Suspend { act: values.record? }))
        },
    ]
}

fn list_candidacies(language: Language) -> Vec<ActType> {
    let kind = FieldKind::Candidate { label: language.say("Candidate") };
    let candidate = field(kind, "POSITION", language.say_as("help", "The candidate's position on the ballot"));
    vec![
        ActType {
            title: language.say("Disqualify a candidate"),
            help: language.say_as("help", "Remove a candidate; votes for them do not count"),
            fields: vec![candidate],
            ..ActType::new("strike", ActScopes::Constituency, |values| {
                Some(ActEffect::Strike { position: *values.positions.first()? })
            })
        },
        ActType {
            title: language.say("Record a candidate's withdrawal"),
            help: language.say_as("help", "Record that a candidate withdraws or gives up their seat"),
            fields: vec![candidate],
            ..ActType::new("withdraw", ActScopes::Constituency, |values| {
                Some(ActEffect::Withdraw { position: *values.positions.first()? })
            })
        },
    ]
}

fn list_orders(language: Language) -> Vec<ActType> {
    let order = language.say_as("help", "Ballot positions in the order drawn");
    let until = language.say_as(
        "help",
        "The new closing time, in Bishkek time: 20:45 (on the station's election day) or 2026-12-18 20:45",
    );
    vec![
        ActType {
            title: language.say("Order a recount"),
            help: language.say_as("help", "Order a recount at a station or unit"),
            ..ActType::new("recount", ActScopes::Station, |_| Some(ActEffect::Recount))
        },
        ActType {
            title: language.say("Record a drawing of lots"),
            help: language.say_as("help", "Record the drawing of lots between tied candidates"),
            fields: vec![field(FieldKind::Ranking, "ORDER", order)],
            ..ActType::new("lot", ActScopes::Constituency, |values| Some(ActEffect::Lot { order: values.positions }))
        },
        ActType {
            title: language.say("Extend the voting"),
            help: language.say_as("help", "Extend voting at a station or unit"),
            fields: vec![field(FieldKind::ClosingTime, "TIME", until)],
            obstacle: Some(Obstacle {
                applies: |state| state.seal(Stage::Voting).or(state.seal(Stage::Results)).is_some(),
                reason: language.say("The voting is sealed, so it can no longer be extended."),
            }),
            ..ActType::new("extend", ActScopes::Station, |values| {
                Some(ActEffect::Extend { until_ms: values.until_ms? })
            })
        },
    ]
}

fn list_declarations(language: Language) -> Vec<ActType> {
    let winners = language.say_as("help", "The ballot positions of the elected candidates");
    let vacated = field(
        FieldKind::Candidate { label: language.say("Who leaves the seat") },
        "VACATED",
        language.say_as("help", "Ballot position of the candidate who held the seat"),
    );
    let successor = field(
        FieldKind::Candidate { label: language.say("Who takes the seat") },
        "SUCCESSOR",
        language.say_as("help", "Ballot position of the candidate who takes the seat"),
    );
    vec![
        ActType {
            title: language.say("Declare the winners"),
            help: language.say_as("help", "Declare candidates elected"),
            fields: vec![field(FieldKind::Winners, "POSITIONS", winners)],
            cosigners: Cosigners::Optional,
            ..ActType::new("elect", ActScopes::Constituency, |mut values| {
                values.positions.sort_unstable();
                Some(ActEffect::Elect { positions: values.positions })
            })
        },
        ActType {
            title: language.say("Fill a vacant seat"),
            help: language.say_as("help", "Give a vacant seat to another candidate"),
            fields: vec![vacated, successor],
            ..ActType::new("succeed", ActScopes::Constituency, |values| {
                Some(ActEffect::Succeed { vacated: *values.positions.first()?, successor: *values.positions.get(1)? })
            })
        },
    ]
}

fn list_confirmations(language: Language) -> Vec<ActType> {
    let constituency = language.say_as("help", "The constituency that the ballots belong to");
    let ballots = language.say_as("help", "The number of ballots that the unit may have for that constituency");
    let protocol = language.say_as("help", "The record id of the protocol. Default: the hand protocol in force");
    vec![
        ActType {
            title: language.say("Raise a unit's limit on ballots"),
            help: language.say_as(
                "help",
                "Allow a unit more ballots than its admitted voters account for. Two organisations sign",
            ),
            fields: vec![
                field(FieldKind::Constituency, "CONSTITUENCY", constituency),
                field(FieldKind::Ballots, "N", ballots),
            ],
            cosigners: Cosigners::Required,
            note: Some(
                language.say(
                    "A change of a unit's limit may unblock or block its protocol. That effect is not shown here.",
                ),
            ),
            ..ActType::new("raise-capacity", ActScopes::Unit, |values| {
                Some(ActEffect::RaiseCapacity { constituency: values.constituency?, ballots: values.count? })
            })
        },
        ActType {
            title: language.say("Confirm a protocol"),
            help: language.say_as(
                "help",
                "Confirm that a unit's hand protocol agrees with its ballots and its signed voter list. Two \
                 organisations sign",
            ),
            fields: vec![field(FieldKind::Protocol, "RECORD", protocol)],
            cosigners: Cosigners::Required,
            note: Some(
                language.say("A confirmation may decide whether a protocol counts. That effect is not shown here."),
            ),
            ..ActType::new("confirm", ActScopes::Unit, |values| Some(ActEffect::Confirm { protocol: values.record? }))
        },
    ]
}

fn list_late_remedies(language: Language) -> Vec<ActType> {
    let admissions =
        language.say_as("help", "The number of late admissions, including those that are already confirmed");
    vec![
        ActType {
            title: language.say("Order a further sum"),
            help: language.say_as(
                "help",
                "Order the holders to open a further sum of a constituency's late, annulled and corrected hidden \
                 ballots. A quorum of organisations signs",
            ),
            cosigners: Cosigners::Quorum,
            note: Some(language.say(
                "The result changes when the holders open the sum. They do so only if a seat is undecided, and enough \
                 ballots have changed.",
            )),
            obstacle: Some(Obstacle {
                applies: |state| state.holders().is_none(),
                reason: language.say("This election has no holders, so nobody can open a further sum."),
            }),
            ..ActType::new("open-sum", ActScopes::Constituency, |_| Some(ActEffect::OpenSum))
        },
        ActType {
            title: language.say("Confirm late admissions"),
            help: language.say_as(
                "help",
                "Confirm that a unit's admissions from after the Voting seal agree with its signed voter list. Two \
                 organisations sign",
            ),
            fields: vec![field(FieldKind::Admissions, "ADMISSIONS", admissions)],
            cosigners: Cosigners::Required,
            note: Some(language.say(
                "Confirmed admissions count in the turnout, and may decide whether a protocol's ballots are certain. \
                 That effect is not shown here.",
            )),
            ..ActType::new("confirm-admissions", ActScopes::Unit, |values| {
                Some(ActEffect::ConfirmAdmissions { admissions: values.count? })
            })
        },
    ]
}

/// Returns whether `earlier` already does all that `effect` would do at `place`, which is not a whole station.
/// `in_force` lists the acts in force there, including `earlier`.
pub(super) fn is_repetition(
    state: &State,
    (place, effect): (Scope, &ActEffect),
    earlier: &RecordedAct,
    in_force: &[&RecordedAct],
) -> bool {
    let old = &earlier.act.effect;
    let is_latest = || in_force.iter().all(|one| one.leaf <= earlier.leaf || one.act.effect.slug() != old.slug());
    match (effect, place) {
        (
            ActEffect::Annul
            | ActEffect::Cancel { .. }
            | ActEffect::Strike { .. }
            | ActEffect::Withdraw { .. }
            | ActEffect::Succeed { .. },
            _,
        ) => old == effect,
        (ActEffect::Suspend { act }, _) => old.about() == Some(act),
        // The latest lot decides, so repeating an older one restores it.
        (ActEffect::Lot { .. }, _) => old == effect && is_latest(),
        (ActEffect::Elect { .. }, _) => old == effect && is_latest() && is_current_declaration(state, earlier),
        (ActEffect::Extend { until_ms }, _) => matches!(old, ActEffect::Extend { until_ms: old } if old >= until_ms),
        (ActEffect::RaiseCapacity { constituency, ballots }, _) => match old {
            ActEffect::RaiseCapacity { constituency: same, ballots: old } => same == constituency && old >= ballots,
            _ => false,
        },
        (ActEffect::ConfirmAdmissions { admissions }, _) => {
            matches!(old, ActEffect::ConfirmAdmissions { admissions: old } if old >= admissions)
        }
        // An order is used up once it has been carried out.
        (ActEffect::Recount, Scope::Unit(unit)) => {
            let protocol = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand));
            old == effect && protocol.is_none_or(|protocol| protocol.leaf < earlier.leaf)
        }
        (ActEffect::OpenSum, Scope::Constituency(number)) => {
            old == effect && state.total_releases(number).iter().all(|release| release.order < Some(earlier.leaf))
        }
        (ActEffect::Confirm { .. }, Scope::Unit(unit)) => old == effect && !has_unanswered_claim(state, unit),
        // The rules refuse these scopes.
        (ActEffect::Recount | ActEffect::OpenSum | ActEffect::Confirm { .. }, _) => false,
    }
}

/// Returns whether a declaration of winners still states the result that the ledger gives.
fn is_current_declaration(state: &State, declaration: &RecordedAct) -> bool {
    let mut declarations = Results::new(state).statuses.into_iter().filter_map(|status| status.declaration);
    declarations.any(|one| one.leaf == declaration.leaf && one.is_current)
}

/// Returns whether a confirmed protocol is contradicted again, so that it needs another confirmation.
fn has_unanswered_claim(state: &State, unit: UnitId) -> bool {
    let results = Results::new(state);
    let disputes = results.contests.iter().filter_map(|contest| contest.dispute.as_ref());
    let is_due = disputes.flat_map(|dispute| dispute.list_due_confirmations()).any(|due| due == unit);
    is_due || results.unit(unit).is_some_and(|found| found.status == Agreement::Differs)
}
