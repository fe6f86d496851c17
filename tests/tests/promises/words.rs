use tamga_words::Language as _;
use tamga_words::SYSTEM as _;
use tamga_words::arguments as _;
use tamga_words::arguments::end as _;
use tamga_words::arguments::language as _;
use tamga_words::arguments::parse as _;
use tamga_words::arguments::untranslated as _;
use tamga_words::check as _;
use tamga_words::fill as _;

#[test]
fn every_method_is_still_there() {
    let _ = tamga_words::Language::fault;
    let _ = tamga_words::Language::of;
    let _ = tamga_words::Language::say;
    let _ = tamga_words::Language::say_as;
    let _ = tamga_words::Language::share;
    let _ = tamga_words::Language::translated;
}
