//! Statistical analysis of protocols, for observers.
