//! The known weaknesses of earlier rules versions, which the founders of a real election must read.

use tamga_words::{Language, say};

/// Returns a warning, followed by one line for each known weakness of `rules_version`. Returns no lines for the
/// newest version.
#[must_use]
pub fn describe_weaknesses(rules_version: u32, language: Language) -> Vec<String> {
    // Each weakness comes with the last version that has it.
    let weaknesses = [
        (3, language.say("The commission can move votes between candidates, because hidden counts have no proofs.")),
        (3, language.say("The commission alone can register a station's keys and file its protocol.")),
        (3, language.say("Whoever adds up the hidden counts sees every unit's, and no paper audit can be recorded.")),
        (2, language.say("One signer can use up the room for complaints and observers' copies.")),
        (1, language.say("One unit that never closes blocks the Voting seal.")),
        (4, language.say("A typing error, or a station that continues on paper, can elect the wrong candidate.")),
        (4, language.say("A station can hide and falsify its counts, or count more ballots than it admitted voters.")),
        (4, language.say("A minority of a station's members, or keys that were added later, can sign its protocol.")),
        (4, language.say("A recount that is ordered after the Results seal can never be filed.")),
        (4, language.say("Only the programs, not the rules, stop a scanner's count from revealing a voter's ballot.")),
        (5, language.say("An uncounted station that has no roll can make the ledger name the wrong winner.")),
        (5, language.say("No further sum can be ordered, and late admissions cannot be confirmed.")),
    ];
    let applicable = weaknesses.into_iter().filter(|(last_version, _)| rules_version <= *last_version);
    let mut lines: Vec<String> = applicable.map(|(_, weakness)| format!("  - {weakness}")).collect();
    if !lines.is_empty() {
        let warning = say!(language, "WARNING: rules version {version} has known weaknesses:", version = rules_version);
        lines.insert(0, warning);
    }
    lines
}
