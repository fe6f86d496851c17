//! The commission's console.
