//! The tests of reading and writing tables, linked as one program.

mod read;
mod written;
