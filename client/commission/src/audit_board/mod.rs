//! The page on which an audit board enters and signs its count.
