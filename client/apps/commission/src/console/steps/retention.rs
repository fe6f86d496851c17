//! The step that starts the retention period and leaves the archive open for later acts.

use super::{Planner, Step, find_current};
use tamga_author::drafting::check_retention_can_start;
use tamga_ledger::kinds::Stage;
use tamga_words::Language;

pub(in super::super) const PATH: &str = "/next/retention";

pub(in super::super) const fn title(language: Language) -> &'static str {
    language.say("Start the retention period of personal data")
}

impl Planner<'_> {
    /// Offers the step beside the Archive seal. Either of them ends the commission's list.
    pub(super) fn add_retention_step(self, steps: &mut Vec<Step>) {
        let Self { state, language, .. } = self;
        let is_offered = state.seal(Stage::Results).is_some() && state.seal(Stage::Archive).is_none();
        let Some(index) = steps.iter().position(|step| step.id == "seal-archive").filter(|_| is_offered) else {
            return;
        };
        let is_done = state.retention_end_ms().is_some();
        let blocker = check_retention_can_start(state).err().filter(|_| !is_done).map(|error| error.message(language));
        let is_urgent = blocker.is_none() && find_current(steps) == Some(index);
        let step = Step::new("retention", title(language), blocker).with_page(PATH);
        steps[index].is_optional |= is_done;
        steps.insert(index, Step { is_done, is_optional: true, is_urgent, ..step });
    }
}
