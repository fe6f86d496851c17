//! Tests of enrolment.
