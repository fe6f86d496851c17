//! The commands that import a roll and search it.

use crate::prelude::*;
use std::os::unix::fs::PermissionsExt as _;

#[test]
fn the_tool_imports_whole_files_or_nothing() {
    let desk = Desk::new();
    let table = "pin,station\n10000000000003,2\n10000000000001,1\n10000000000002,1\n";
    desk.write("registry", &"11".repeat(32));
    desk.write("commission", &format!("{}\n", "22".repeat(32)));
    desk.write("voters.csv", table);
    desk.write("faulty.csv", &format!("{table}10000000000001,2\n"));
    let keys = format!("--genesis {} --registry-key registry --commission-key commission", "33".repeat(32));
    let import =
        |table| desk.run(&format!("--json roll import {table} {keys} --definition example-small-v6 --out roll"));
    let text = import("faulty.csv").ended_with(1).out;
    assert!(
        text.contains("\"line\": 5") && text.contains("the same voter as in line 3") && !text.contains("100000000")
    );
    assert!(!desk.path("roll").exists() && !desk.path("roll.new").exists());
    let text = import("voters.csv").ended_with(0).out;
    assert!(text.contains("\"voters\": 3") && text.contains("\"1\": 2") && text.contains("\"last_line\": 4"));
    let find = |number| desk.program(&format!("roll find roll {keys}")).input(number).run_blocking();
    assert_eq!(find("10000000000002\n").ended_with(0).out, "on the roll of station 1\n");
    for grouped in ["1 0000 0000 00002\n", "1-0000-0000-00002\r\n"] {
        assert_eq!(find(grouped).code, 0, "{grouped:?} is taken by the import, too");
    }
    assert_eq!(find("10000000000008\n").ended_with(1).out, "not on any roll\n");
    find("nonsense\n").ended_with(2);
    // Anyone with both keys can find out whether and where each voter has voted.
    for (mode, printed) in [(0o644, true), (0o600, false)] {
        for key in ["registry", "commission"] {
            std::fs::set_permissions(desk.path(key), std::fs::Permissions::from_mode(mode)).unwrap();
        }
        let message = import("voters.csv").err;
        assert_eq!(message.matches("chmod 600").count(), if printed { 2 } else { 0 }, "{message}");
    }
    desk.run(&format!("roll find roll {}", keys.replace("key commission", "key registry"))).ended_with(2);
    desk.run("roll show voters.csv").ended_with(2);
}
