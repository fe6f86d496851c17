//! Runs every command on these pages of the manual, and checks that it does what the page says.

use tamga_tests::page::{Reader, steps};
use tamga_tests::program::tamga_planted;

const PAGE: &str = r#"# A page
```sh
tamga nothing    # not below the heading
```
## Below
```sh
NUMBER=7
cat > own.txt <<'END'
one "open quotation mark
END
cd / &&
    cd -     # goes on
tamga election check own.txt                  # exit code 1: no definition
tamga election list | \
    grep WORD
```
It prints:
```text
example-…
```
### Deeper
```sh
test "$NUMBER" = 7
tamga verify nothing --genesis DIGEST
```
## After
```sh
tamga nothing
```
"#;

#[tokio::test]
async fn page_runner_reports_the_page_and_line_of_a_misbehaving_command() {
    let steps = steps("page", PAGE, "Below");
    let places: Vec<&str> = steps.iter().map(|step| step.place.as_str()).collect();
    assert_eq!(places, ["page:7", "page:8", "page:11", "page:13", "page:14", "page:23", "page:24"]);
    let mut reader = Reader::new();
    reader.substitute("WORD", "example-small-v6");
    for step in &steps[..6] {
        reader.run_step(step).await.unwrap();
    }
    let fault = reader.run_step(&steps[6]).await.unwrap_err();
    assert!(fault.starts_with("page:24: tamga verify") && fault.contains("ended with 2, not 0"), "{fault}");
    let mut other = steps[4].clone();
    other.prints = vec!["example-large".to_owned()];
    let fault = reader.run_step(&other).await.unwrap_err();
    assert!(fault.contains("does not print \"example-large\""), "{fault}");
}

#[tokio::test]
async fn commands_in_the_protocol_checking_guide_work() {
    let mut reader = Reader::new();
    reader.copy_from_repository("client/data");
    reader.follow("docs/guides/check-protocols.md", "Try it").await;
}

#[tokio::test]
#[ignore = ".ci/run: needs the Python checker's packages"]
async fn commands_in_the_auditor_testing_guide_work() {
    let python = tamga_test_election::tools::checker_python();
    let mut reader = Reader::new();
    reader.add_program(&tamga_planted());
    reader.copy_from_repository("tests/checker/tamga_check");
    reader.set("CHECKER", reader.desk().join("tests/checker").to_str().unwrap());
    reader.substitute("python3", &python);
    reader.follow("docs/guides/test-an-auditor.md", "").await;
}

/// Goes from an empty folder to the first open station using only the page: at most 18 commands, 3 handwritten files,
/// and the id typed once. Three of the commands appoint the holders.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn newcomer_founds_a_rehearsal_by_following_the_guide() {
    let page = "docs/guides/founding.md";
    let mut reader = Reader::new();
    reader.use_free_ports("127.0.0.1:", &["7001", "7002", "7003", "8001", "8002", "8003", "9001", "9002", "9003"]);
    let steps = reader.steps(page, "A rehearsal on one machine");
    let by_hand = steps.iter().filter(|step| step.command.contains("<<") || step.command.contains("$EDITOR")).count();
    let typed: usize = steps.iter().map(|step| step.command.matches("DIGEST").count()).sum();
    assert!(steps.len() <= 18 && by_hand <= 3 && typed == 1, "{}, {by_hand}, {typed}: {steps:#?}", steps.len());
    let drafted = steps.iter().position(|step| step.command.starts_with("tamga ceremony draft")).unwrap();
    let mut printed = String::new();
    for step in &steps[..=drafted] {
        printed = reader.follow_step(step).await.out;
        if step.command.contains("tamga-node init") {
            // Its ports are fixed, and another test may use them now.
            ["cec", "university", "observers"]
                .iter()
                .for_each(|name| reader.substitute_in_file(&format!("{name}/node.toml")));
        }
    }
    // People read the id as sixteen groups of four digits.
    let id = printed.lines().map(str::trim).find(|line| line.len() == 79 && line.split(' ').count() == 16);
    reader.substitute("DIGEST", &id.unwrap_or_else(|| panic!("{printed}")).to_uppercase());
    for step in &steps[drafted + 1..] {
        printed = reader.follow_step(step).await.out;
    }
    assert!(printed.contains("accepted"), "{printed}");
    reader.stop_nodes().await;
}
