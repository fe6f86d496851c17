//! The public view at the last published checkpoint (from the `tamga-site` crate), and its on-disk cache.
//!
//! The cache is only used if its size and roots match the ledger. Otherwise it is rebuilt.

mod database;
mod store;

pub(crate) use store::MemViews;
pub(crate) use store::caught;
pub use store::{SledViews, ViewStore, ViewStoreError};
pub use tamga_site::view::{
    ActView, CaseView, ConstituencyTurnout, CountersignedView, DecisionSubject, Decisions, Hour, PieceView,
    ProtocolView, TableView, Turnout, Unequal, UnitEquipment, UnitView, View,
};
pub(crate) use tamga_site::view::{Supplement, UnitDetailsView, Views};
