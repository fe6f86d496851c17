//! Tests of the first sheet of the court's report.
