//! Tests of the commission's console.
