//! Enrols a station's machine and members.
