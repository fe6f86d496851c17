//! Words the checks that a paper fails, each with the figures that show it.

use tamga_labels::number;
use tamga_ledger::definition::Definition;
use tamga_ledger::forms;
use tamga_ledger::kinds::Form;
use tamga_ledger::results::PaperFault;
use tamga_words::{Language, say};

/// Describes a fault in one or two sentences.
pub(super) fn describe_fault(fault: &PaperFault, definition: &Definition, form: &Form, language: Language) -> String {
    let format = |figure: u64| number(figure, language);
    match *fault {
        PaperFault::Relation { index, left, right, .. } => say!(
            language,
            "The form's control relation R{number} ({relation}) does not hold: {left} against {right}.",
            number = index + 1,
            relation = form.relations.get(index).map(forms::in_words).unwrap_or_default(),
            left = format(left),
            right = format(right)
        ),
        PaperFault::AboveVoters { ballots, voters } => say!(
            language,
            "The paper has more ballots ({ballots}) than voters who took part ({voters}).",
            ballots = format(ballots),
            voters = format(voters)
        ),
        PaperFault::AboveCeiling { ballots, ceiling } => say!(
            language,
            "The paper has more ballots ({ballots}) than the station's ceiling allows ({ceiling}).",
            ballots = format(ballots),
            ceiling = format(ceiling)
        ),
        PaperFault::AboveElectorate { ballots, electorate } => say!(
            language,
            "The paper has more ballots ({ballots}) than voters on the list ({electorate}).",
            ballots = format(ballots),
            electorate = format(electorate)
        ),
        PaperFault::AboveAdmitted { constituency, ballots, admitted, .. } => {
            let text = say!(
                language,
                "The paper has more ballots ({ballots}) than the station admitted voters ({admitted}).",
                ballots = format(ballots),
                admitted = format(admitted)
            );
            match definition.constituencies().len() {
                1 => text,
                _ => format!("{} {constituency}. {text}", language.say("Constituency")),
            }
        }
    }
}
