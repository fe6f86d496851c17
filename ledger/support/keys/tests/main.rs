//! The tests of keys in files and devices, in one program so that they are linked once.

mod files;
mod softhsm;
