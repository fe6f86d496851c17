//! Tests of a station's day.
