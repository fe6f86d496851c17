//! The risk-limiting audit of paper ballots.
