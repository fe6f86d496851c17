//! A station's day in a real browser.
