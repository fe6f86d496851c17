//! A paper audit on real nodes.
