//! Describes the records about a station's roll, day and equipment.

use super::{Describer, Description, list, role_word, state};
use tamga_ledger::kinds::{
    CHECKS, Counters, Custody, CustodyEvent, IdentificationVoid, Phase, RollAmendment, RollChunk, Setup, StationPhase,
    UnitClosure, UnitSetup, VoidedBallot,
};

impl Describer<'_> {
    pub(super) fn describe_roll_chunk(&self, chunk: &RollChunk) -> Description {
        let what = self.language().say("part of the voter roll");
        Description::new(format!("{what} {}/{}, {}", u64::from(chunk.number) + 1, chunk.chunks, chunk.total))
    }

    pub(super) fn describe_amendment(&self, body: &RollAmendment) -> Description {
        let language = self.language();
        let (removed, added) = body.roll_leaves().map_or((0, 0), |(removed, added)| (removed.len(), added.len()));
        Description::new(language.say("amendment of the voter roll")).with_facts([
            format!("{} {removed}", language.say("struck")),
            format!("{} {added}", language.say("added")),
            format!("{} {}", language.say("on the roll"), body.total),
        ])
    }

    pub(super) fn describe_phase(&self, body: &StationPhase) -> Description {
        let language = self.language();
        let phase = body.phase.known();
        let mut description = Description::new(phase.map_or("?", |phase| crate::phase(phase, language)));
        if matches!(phase, Some(Phase::Open | Phase::Balance | Phase::Close)) {
            description.facts.push(state(language.say("on the list"), body.list_total));
            description.facts.extend(self.list_counters(&body.counters));
        }
        description
            .with_facts(list(language.say("seals"), &body.seals))
            .with_facts(list(language.say("equipment"), &body.equipment))
            .with_facts(body.roles.iter().map(|member| state(role_word(member.role, language), member.key)))
    }

    fn list_counters(&self, counters: &Counters) -> [String; 8] {
        let language = self.language();
        let [identified_local, identified_remote, printed_own, printed_other] = if self.wording.is_single_office {
            [
                language.say("identified, from this station's roll"),
                language.say("identified, from other stations"),
                language.say("printed, for this station's voters"),
                language.say("printed, for voters from other stations"),
            ]
        } else {
            [
                language.say("identified, home constituency"),
                language.say("identified, other constituency"),
                language.say("printed, home constituency"),
                language.say("printed, other constituency"),
            ]
        };
        [
            state(identified_local, counters.identified_local),
            state(identified_remote, counters.identified_remote),
            state(language.say("slips"), counters.slips),
            state(language.say("signatures"), counters.signatures),
            state(printed_own, counters.printed_own),
            state(printed_other, counters.printed_other),
            state(language.say("spoiled"), counters.spoiled),
            state(language.say("accepted by the scanner"), counters.scanned),
        ]
    }

    pub(super) fn describe_closure(&self, body: &UnitClosure) -> Description {
        let language = self.language();
        let why = body.reason.known().map_or("?", |reason| crate::closure_reason(reason, language));
        // A quorum of organisations may sign instead of the commission, so the text names neither.
        Description::new(state(language.say("the unit is declared closed"), why))
    }

    pub(super) fn describe_setup(&self, body: UnitSetup) -> Description {
        let language = self.language();
        Description::new(match body.setup.known() {
            Some(Setup::Scanner) => language.say("has a ballot scanner"),
            Some(Setup::NoScanner) => language.say("has no ballot scanner and counts by hand only"),
            Some(Setup::ScannerFailed) => language.say("its ballot scanner has failed"),
            Some(Setup::Unused) => language.say("was not used and has no ballots"),
            None => "?",
        })
    }

    pub(super) fn describe_void(&self, body: &IdentificationVoid) -> Description {
        let language = self.language();
        let ballot = match body.ballot.known() {
            Some(VoidedBallot::NotPrinted) => language.say("no ballot was printed"),
            Some(VoidedBallot::Spoiled) => language.say("a ballot was printed but not issued"),
            None => "?",
        };
        Description::new(ballot).with_facts([format!("{} {}", language.say("identification"), body.target)])
    }

    pub(super) fn describe_custody(&self, body: &Custody) -> Description {
        let language = self.language();
        let item = body.item.known().map_or("?", |item| crate::equipment(item, language));
        let event = body.event.known().map_or("?", |event| crate::custody_event(event, language));
        let checks = CHECKS.iter().enumerate().filter(|_| body.event == CustodyEvent::Check);
        let mark = |bit: usize| if body.checks & (1 << bit) != 0 { "+" } else { "−" };
        Description::new(format!("{item} {}: {event}", body.serial))
            .with_facts(body.from.0.zip(body.to.0).map(|(from, to)| format!("{from} → {to}")))
            .with_facts(list(language.say("seals"), &body.seals))
            .with_facts(checks.map(|(bit, name)| format!("{} {name}", mark(bit))))
            .with_facts((!body.place.is_empty()).then(|| state(language.say("place"), &body.place)))
            .with_facts(body.key.0.map(|key| format!("{} {key}", language.say("key"))))
    }
}
