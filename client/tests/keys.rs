//! Tests `tamga key`: personal keys, and the requests with which the commission registers them.

use crate::cards::Desk;

#[test]
fn each_key_holder_gets_a_request_file_whatever_the_folder_name() {
    let desk = Desk::new();
    let genesis = "ab".repeat(32);
    let holders = ["1.chair", "1.secretary", "member/"];
    let new = format!("key new --clear --class member --station 1 --genesis {genesis} --out {}", holders.join(" "));
    let made = desk.run(&new).ended_with(0);
    for holder in holders {
        let request = format!("{}.request", holder.trim_end_matches('/'));
        assert!(desk.path(&request).is_file(), "{request} is missing: {made:?}");
    }
}
