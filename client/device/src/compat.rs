//! Former names of public items, kept so that existing programs still compile. New code should not use them.

pub use crate::{
    DeliveredRecord as Delivered, DeliveryStage as Stage, NodeAnswer as Answered, PendingRecord as Waiting,
    SubmitOutcome as Outcome,
};
