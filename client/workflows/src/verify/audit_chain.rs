//! The replaced ledgers that `tamga audit` checks on its way to the one that counts.

use crate::support::audit::require_any_audit;
use crate::support::error::{Failure, describe_failure};
use crate::support::pins::Pins;
use crate::support::session::Session;
use crate::support::source::{open_source_without_waiting, scratch_space};
use serde::Serialize;
use tamga_labels::succession::{describe_opened_stations, describe_succession};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Election;
use tamga_ledger::state::State;
use tamga_ledger::succession::{CORRECTIONS_MAX, Link, LinkKind, Predecessor};
use tamga_ledger::trust::Trust;
use tamga_verify::verify::{VerifiedSource, VerifyError};
use tamga_words::{Language, say};

/// A ledger that has passed its audit, and that a correction has replaced.
#[derive(Serialize)]
pub(super) struct ReplacedLedger {
    election: ElectionId,
    entries: u64,
    pub(super) link: Link,
    /// The codes of the stations that have voted in it all the same.
    opened_stations: Vec<String>,
    #[serde(skip)]
    predecessor: Option<Predecessor>,
}

impl ReplacedLedger {
    /// Describes an audited ledger, or returns `None` unless it has been replaced.
    pub(super) fn from_state(state: &State) -> Option<Self> {
        let opened = state.list_opened_stations().into_iter();
        Some(Self {
            election: state.election_id(),
            entries: state.size().get(),
            link: state.replacement()?,
            opened_stations: opened.map(|station| state.definition().station_code(station)).collect(),
            predecessor: state.election().and_then(|election| find_corrected(&election.origin_prefix)),
        })
    }

    fn describe(&self, language: Language) -> Vec<String> {
        let Self { election, entries, link, .. } = self;
        let mut lines = vec![say!(
            language,
            "Ledger {election} (entries: {entries}) passed its audit, and was replaced by {successor} in entry {leaf}.",
            election,
            entries,
            successor = link.successor,
            leaf = link.leaf
        )];
        if !self.opened_stations.is_empty() {
            lines.push(describe_opened_stations(&self.opened_stations, language));
        }
        lines
    }
}

/// The ledgers before and after an audited one.
#[derive(Serialize)]
pub(super) struct Succession {
    /// The replaced ledgers that lead to this one, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    replaced: Vec<ReplacedLedger>,
    /// A ledger that the oldest audited one claims to correct, but whose link was not seen.
    #[serde(skip_serializing_if = "Option::is_none")]
    unchecked_predecessor: Option<Predecessor>,
    /// The links to this ledger's successors.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    links: Vec<Link>,
    #[serde(skip)]
    election: Election,
}

impl Succession {
    /// Describes the ledger of `trust`, which has these `links`, and to which the `replaced` ledgers have led. Any
    /// earlier ledgers that the user has pinned are audited now.
    pub(super) fn gather(
        trust: &Trust,
        links: Vec<Link>,
        mut replaced: Vec<ReplacedLedger>,
        session: &Session,
    ) -> Result<Self, Failure> {
        let election = trust.election().clone();
        let mut predecessor =
            replaced.first().map_or(find_corrected(&election.origin_prefix), |one| one.predecessor.clone());
        while let Some(named) = predecessor.as_ref().filter(|_| replaced.len() < CORRECTIONS_MAX) {
            let successor = replaced.first().map_or(*trust.election_id(), |one| one.election);
            let earlier = audit_pinned(named, session)?.filter(|earlier| earlier.link.successor == successor);
            let Some(earlier) = earlier else { break };
            predecessor.clone_from(&earlier.predecessor);
            replaced.insert(0, earlier);
        }
        Ok(Self { replaced, unchecked_predecessor: predecessor, links, election })
    }

    pub(super) fn describe(&self, language: Language) -> Vec<String> {
        let unchecked = self.unchecked_predecessor.iter().map(|predecessor| {
            say!(
                language,
                "Not checked: that ledger {digits}… names its correction, and that no station opened its ballot. Audit \
                 from its digest to check both.",
                digits = predecessor.id_prefix
            )
        });
        let replaced = self.replaced.iter().flat_map(|ledger| ledger.describe(language));
        replaced.chain(describe_succession(&self.election, &self.links, language)).chain(unchecked).collect()
    }
}

fn find_corrected(origin_prefix: &str) -> Option<Predecessor> {
    Predecessor::from_origin(origin_prefix).filter(|predecessor| predecessor.kind == LinkKind::Correction)
}

/// Audits the predecessor if the user has pinned it. Its nodes may have been stopped for good, which is no failure.
fn audit_pinned(predecessor: &Predecessor, session: &Session) -> Result<Option<ReplacedLedger>, Failure> {
    let mut pins = Pins::read(&**session.disk()).unwrap_or_default().0.into_iter();
    let Some((name, pin)) = pins.find(|(_, pin)| predecessor.is(&pin.genesis) && pin.source.is_some()) else {
        return Ok(None);
    };
    let audit = || -> Result<_, Failure> {
        let source = open_source_without_waiting(&name, session)?;
        let opened = VerifiedSource::open(&*source, &pin.genesis)?.with_scratch(scratch_space(session.disk()));
        Ok(ReplacedLedger::from_state(require_any_audit("audit", &opened, session)?.state()))
    };
    let is_gone = |error: &VerifyError| error.is_out_of_reach() || matches!(error, VerifyError::OtherElection { .. });
    audit().or_else(|failure| match &failure {
        Failure::Verify(error) if is_gone(error) => {
            session.print_notice(&format!("{name}: {}", describe_failure(&failure, session.language())));
            Ok(None)
        }
        _ => Err(failure),
    })
}
