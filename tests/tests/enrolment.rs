//! Stations enrol and replace members, on real nodes.
