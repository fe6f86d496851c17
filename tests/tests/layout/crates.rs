//! Checks the lists and arrows in ARCHITECTURE.md against the crates' manifests.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;
use toml::Table;

const ARROW: &str = "──►";
const APPLICATIONS: &str = "client/apps/";
/// The `tamga` program, which starts every application.
const PROGRAM: &str = "client";
/// The applications that may import others, because they start them.
const STARTERS: [&str; 2] = ["client/apps/office", "client/apps/practice"];
/// The application whose tests start another, and that other.
const STARTED_BY_TESTS: (&str, &str) = ("client/apps/commission", "client/apps/station");
/// The core's only dependency on a product: a node serves the results site.
const SERVED_BY_THE_CORE: (&str, &str) = ("node", "node/site");
/// The most packages that a vendor's program on `tamga-device` may have to compile.
const VENDOR_PACKAGES_MAX: usize = 225;

/// Pairs of a crate's folder and the folder of one of its dependencies.
type Arrows = BTreeSet<(String, String)>;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn read_manifest(folder: &str) -> Table {
    std::fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap().parse().unwrap()
}

/// Reads the manifests of all the workspace's members, by folder.
fn read_members() -> BTreeMap<String, Table> {
    let mut folders = Vec::new();
    for member in read_manifest(".")["workspace"]["members"].as_array().unwrap() {
        let member = member.as_str().unwrap();
        match member.strip_suffix('*') {
            Some(parent) => {
                let entries = root().join(parent).read_dir().unwrap();
                folders.extend(entries.map(|entry| format!("{parent}{}", entry.unwrap().file_name().display())));
            }
            None => folders.push(member.to_owned()),
        }
    }
    folders.into_iter().map(|folder| (folder.clone(), read_manifest(&folder))).collect()
}

/// Lists the dependencies between members in one section of their manifests, for any target.
fn read_dependencies(section: &str) -> Arrows {
    let members = read_members();
    let folders: BTreeMap<&str, &String> =
        members.iter().map(|(folder, manifest)| (manifest["package"]["name"].as_str().unwrap(), folder)).collect();
    let mut arrows = Arrows::new();
    for (from, manifest) in &members {
        let targets = manifest.get("target").into_iter().flat_map(|targets| targets.as_table().unwrap().values());
        let sections = targets.filter_map(|target| target.get(section)).chain(manifest.get(section));
        let names = sections.flat_map(|section| section.as_table().unwrap().keys());
        arrows.extend(names.filter_map(|name| folders.get(name.as_str())).map(|to| (from.clone(), (*to).clone())));
    }
    arrows
}

/// Returns whether a crate is part of the product, and not a test or a simulation.
fn is_product(folder: &str) -> bool {
    !folder.split('/').any(|part| ["tests", "simulations"].contains(&part))
}

/// Parses the lines of the form `from ──► to, to`.
fn parse_arrows(page: &str) -> Arrows {
    let lines = page.lines().filter_map(|line| line.split_once(ARROW));
    lines.flat_map(|(from, all)| all.split(',').map(move |to| (from.trim().to_owned(), to.trim().to_owned()))).collect()
}

fn leads_to(arrows: &Arrows, start: &str, goal: &str) -> bool {
    let mut seen = BTreeSet::new();
    let mut pending = vec![start];
    while let Some(next) = pending.pop() {
        let targets = arrows.iter().filter(|(from, _)| from == next).map(|(_, to)| to.as_str());
        pending.extend(targets.filter(|to| seen.insert(*to)));
    }
    seen.contains(goal)
}

/// Lists the arrows that are no dependency, and the dependencies to which no chain of arrows leads.
fn compare(drawn: &Arrows, actual: &Arrows) -> Vec<String> {
    let untrue = drawn.difference(actual).map(|(from, to)| format!("{from} does not depend on {to}"));
    let missing = actual.iter().filter(|(from, to)| !leads_to(drawn, from, to));
    untrue.chain(missing.map(|(from, to)| format!("no arrows lead from {from} to {to}"))).collect()
}

fn read_architecture() -> String {
    std::fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap()
}

#[test]
fn arrows_in_the_architecture_match_the_manifests() {
    let page = read_architecture();
    let section = page.split("\n## ").find(|section| section.starts_with("Crates\n")).unwrap();
    let mut actual = read_dependencies("dependencies");
    actual.retain(|(from, _)| is_product(from));
    let differences = compare(&parse_arrows(section), &actual);
    assert!(differences.is_empty(), "correct the manifest or ARCHITECTURE.md: {differences:#?}");
}

#[test]
fn architecture_describes_every_crate_of_the_product() {
    let page = read_architecture();
    let is_missing = |folder: &String| is_product(folder) && !page.contains(&format!("\n| `{folder}` |"));
    assert_eq!(read_members().into_keys().filter(is_missing).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn an_untrue_arrow_and_an_undrawn_dependency_are_found() {
    let drawn = parse_arrows("a ──► b, d\nb ──► c");
    let actual = parse_arrows("a ──► b, c\nb ──► c\nc ──► d");
    assert_eq!(compare(&drawn, &actual), ["a does not depend on d", "no arrows lead from c to d"]);
}

#[test]
fn only_those_who_start_an_application_depend_on_it() {
    let mut built = read_dependencies("dependencies");
    built.extend(read_dependencies("build-dependencies"));
    let mut direct = read_dependencies("dev-dependencies");
    direct.retain(|(from, to)| (from.as_str(), to.as_str()) != STARTED_BY_TESTS);
    direct.extend(built.iter().cloned());
    let is_product_or_its_tests = |folder: &str| is_product(folder) || folder == "ledger/tests";
    direct.retain(|(from, _)| is_product_or_its_tests(from) && from != PROGRAM && !STARTERS.contains(&from.as_str()));

    let applications: Vec<_> = read_members().into_keys().filter(|folder| folder.starts_with(APPLICATIONS)).collect();
    assert!(!applications.is_empty());
    // An application must not be reached through a fixture either.
    direct.retain(|(_, to)| applications.iter().any(|one| to == one || leads_to(&built, to, one)));
    assert!(direct.is_empty(), "move what both sides need to a library: {direct:#?}");
}

/// Returns the crates that the bullet points below `heading` name.
fn parse_list(page: &str, heading: &str) -> Vec<String> {
    let section = page.split("\n## ").find(|section| section.lines().next() == Some(heading)).unwrap();
    let items = section.lines().filter(|line| line.starts_with("- ") || line.starts_with("  "));
    items.flat_map(|line| line.split('`').skip(1).step_by(2)).map(str::to_owned).collect()
}

#[test]
fn every_crate_is_listed_once_as_core_or_product() {
    let page = read_architecture();
    let mut listed = [parse_list(&page, "The core"), parse_list(&page, "The products on top of it")].concat();
    listed.sort_unstable();
    assert_eq!(listed, read_members().into_keys().filter(|folder| is_product(folder)).collect::<Vec<_>>());
}

#[test]
fn core_depends_on_no_product_but_the_site() {
    let page = read_architecture();
    let core = parse_list(&page, "The core");
    let products = parse_list(&page, "The products on top of it");
    let mut arrows = read_dependencies("dependencies");
    arrows.extend(read_dependencies("build-dependencies"));
    arrows.retain(|(from, to)| core.contains(from) && products.contains(to));
    let upwards: Vec<_> = arrows.iter().map(|(from, to)| (from.as_str(), to.as_str())).collect();
    assert_eq!(upwards, [SERVED_BY_THE_CORE], "move what both sides need into the core");
}

#[test]
fn vendors_program_compiles_few_packages_and_no_spreadsheet_reader() {
    let arguments = "tree --locked --offline --package tamga-device --edges normal,build --prefix none";
    let tree = Command::new(env!("CARGO")).args(arguments.split(' ')).current_dir(root()).output().unwrap();
    assert!(tree.status.success(), "{}", String::from_utf8_lossy(&tree.stderr));
    // Each line starts with a package's name and version.
    let lines = str::from_utf8(&tree.stdout).unwrap().lines();
    let packages: BTreeSet<Vec<&str>> = lines.map(|line| line.split(' ').take(2).collect()).collect();
    let has_package = |name: &str| packages.iter().any(|package| package[0] == name);
    assert!(has_package("tamga-ledger") && !has_package("calamine"), "{packages:?}");
    assert!(packages.len() <= VENDOR_PACKAGES_MAX, "{} packages: {packages:?}", packages.len());
}
