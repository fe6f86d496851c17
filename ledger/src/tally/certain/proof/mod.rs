//! Proves that an outcome holds in every world, which is one reading of each place's ballots.
//!
//! An outcome is a set of conditions that are linear in the figures. The least value of one condition is the sum of
//! each place's least value, so no combination of places is ever tried. `docs/reference/assessment.md` is the
//! specification.
//!
//! | file | contents |
//! |---|---|
//! | `form` | [`LinearForm`]: a weighted sum of figures |
//! | `worlds` | [`Worlds`]: what each place may hold, and a form's least value and worst world |
//! | `obligations` | what each counting rule and legal choice needs for its outcome |
//! | `lists` | the same for the seats of lists |

mod form;
mod lists;
mod obligations;
mod worlds;

pub(crate) use form::LinearForm;
pub(super) use obligations::Obligations;
pub(crate) use worlds::{Ballots, Place, PlaceContents, PlaceGroup, World, Worlds};

/// Shows that an outcome holds in every world. Only this module can create one.
#[derive(Debug)]
pub(crate) struct Proof(());

/// Tests forms, and keeps those that an outcome needs and that are not proven.
struct Prover<'a> {
    worlds: &'a Worlds,
    unproven: Vec<LinearForm>,
    /// A proof that has already failed stops once this many forms are unproven.
    unproven_max: usize,
}

impl Prover<'_> {
    /// Returns whether `form` is positive in every world.
    fn proves(&mut self, form: LinearForm) -> bool {
        let holds = self.worlds.is_positive(&form);
        self.unproven.extend((!holds).then_some(form));
        holds
    }

    /// Tests every item. It continues after a failure, because each unproven form may lead to another dispute.
    fn all<T>(&mut self, items: impl IntoIterator<Item = T>, mut test: impl FnMut(&mut Self, T) -> bool) -> bool {
        let mut holds = true;
        for item in items {
            holds &= test(self, item);
            if !holds && self.unproven.len() >= self.unproven_max {
                break;
            }
        }
        holds
    }

    /// Runs a test that has alternatives. If one of them holds, the others' failures are forgotten.
    fn either(&mut self, test: impl FnOnce(&mut Self) -> bool) -> bool {
        let before = self.unproven.len();
        let holds = test(self);
        if holds {
            self.unproven.truncate(before);
        }
        holds
    }

    /// Returns whether one of `forms` is positive in every world.
    fn any(&mut self, forms: impl IntoIterator<Item = LinearForm>) -> bool {
        self.either(|prover| forms.into_iter().any(|form| prover.proves(form)))
    }
}
