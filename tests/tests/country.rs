//! Two stations and their commission run an election in a browser alone.
