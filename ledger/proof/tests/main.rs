//! The tests of notes, policies, trees and published vectors, in one program so that they are linked once.

mod note;
mod policy;
mod tree;
mod vectors;
