//! Tests of `tamga analyse`.
