//! Tests of the paper audit.
