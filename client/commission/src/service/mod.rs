//! The service that receives stations' enrolment requests and heartbeats.
