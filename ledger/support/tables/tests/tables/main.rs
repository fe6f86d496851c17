//! The tests of reading and writing tables, linked as one program.

mod large;
mod read;
mod written;
