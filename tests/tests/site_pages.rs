//! The results site in a real browser.
