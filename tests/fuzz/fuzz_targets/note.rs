#![cfg_attr(fuzzing, no_main)]
tamga_fuzz::driver!("note");
