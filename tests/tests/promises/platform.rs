use tamga_platform::blocking as _;
use tamga_platform::blocking::Blocking as _;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::blocking::BoxFuture as _;
use tamga_platform::blocking::Inline as _;
use tamga_platform::blocking::ThreadPool as _;
use tamga_platform::calendar as _;
use tamga_platform::calendar::instant as _;
use tamga_platform::calendar::iso_utc as _;
use tamga_platform::calendar::parse_utc as _;
use tamga_platform::clock as _;
use tamga_platform::clock::Clock as _;
use tamga_platform::clock::ManualClock as _;
use tamga_platform::clock::SystemClock as _;
use tamga_platform::disk as _;
use tamga_platform::disk::Disk as _;
use tamga_platform::disk::DiskFile as _;
use tamga_platform::disk::LockGuard as _;
use tamga_platform::disk::Open as _;
use tamga_platform::disk::OsDisk as _;
use tamga_platform::disk::PublicDisk as _;
use tamga_platform::disk::lacks_room as _;
use tamga_platform::entropy as _;
use tamga_platform::entropy::Entropy as _;
use tamga_platform::entropy::OsEntropy as _;
use tamga_platform::entropy::SeededEntropy as _;
use tamga_platform::entropy::random_bytes as _;
use tamga_platform::open_files as _;
use tamga_platform::open_files::raise_open_files as _;
use tamga_platform::panic_text as _;
use tamga_platform::planted as _;
use tamga_platform::planted::is as _;
use tamga_platform::port as _;
use tamga_platform::port::ReservedPort as _;

#[test]
fn every_method_is_still_there() {
    let _ = tamga_platform::clock::ManualClock::advance;
    let _ = tamga_platform::clock::ManualClock::at;
    let _ = tamga_platform::clock::ManualClock::set;
    let _ = tamga_platform::entropy::SeededEntropy::new;
    let _ = tamga_platform::port::ReservedPort::address;
    let _ = tamga_platform::port::ReservedPort::at;
    let _ = tamga_platform::port::ReservedPort::new;
    let _ = tamga_platform::port::ReservedPort::several;
}
