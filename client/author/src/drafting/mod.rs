//! The rules for drafting records, shared by every front end.
