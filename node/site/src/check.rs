//! The pages that explain how to verify the results, and that verify them in the browser.

use crate::lang::SiteFormat as _;
use std::collections::BTreeMap;
use tamga_words::Language;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::header;
use maud::{DOCTYPE, Html, html};
use serde_json::{Value, json};
use tamga_ledger::kinds::{Code, Kind};
use tamga_ledger::record::UnitId;
use tamga_ledger::tree::LeafIndex;
use tamga_words::say;

use super::answer::{Response, respond, tag_of, with_etag};
use super::assets::{self, Asset};
use super::frame::{PageContent, constant, organisation};
use super::{OPENAPI, Scene, files, lists, notices, parallel, with_security_headers, words};

/// The placeholder URL shown when a node's address is unknown.
const NODE: &str = "https://NODE";
const SCRIPTS: [Asset; 5] = [assets::BLAKE3, assets::VERIFY, assets::COURT, assets::CHAIN, assets::VERIFY_PAGE];

/// Embeds the verification script's translated messages as a non-executable JSON element.
///
/// If the site's election fills a single office, the key `singleOffice` holds its id. The script also verifies files
/// from other elections, so it leaves out the constituency only for that id. The key `protocols` says what has happened
/// to the protocols of these `stations`.
pub(super) fn embed_script_messages(scene: &Scene, stations: impl IntoIterator<Item = u32>) -> Html {
    let mut messages = script_messages(scene.lang);
    messages["protocols"] = describe_protocols(scene, stations);
    let zone = scene.zone();
    if !zone.is_bishkek() {
        let proven = say!(scene, "Proven: {what}, recorded on {time} ({zone}).", what = "{0}, {1}", time = "{2}", zone);
        let accepted = scene.say("It is in the published ledger, and nobody has changed it since.");
        let rejected = scene.say("It is in the published ledger, but was rejected and has no effect.");
        messages["offsetMs"] = json!(zone.offset_ms());
        messages["proves"] = json!(format!("{proven} {accepted}"));
        messages["provesRefused"] = json!(format!("{proven} {rejected}"));
    }
    if tamga_labels::places::has_codes(&scene.definition) {
        // A receipt proves only the station's number in records, which must not be taken for its code.
        messages["atRow"] = json!(say!(scene, "the station in row {row} of the election's definition", row = "{0}"));
    }
    if scene.is_single_office() {
        messages["singleOffice"] = json!(scene.site.core.trust().election_id().to_string());
    }
    html! { script #said type="application/json" { (Html::from_already_escaped(messages.to_string())) } }
}

/// Lists what a receipt cannot show: the protocols that are not in force, and the units that are annulled, await a
/// recount or need a second look. It only applies to the first `size` entries of this `election`.
fn describe_protocols(scene: &Scene, stations: impl IntoIterator<Item = u32>) -> Value {
    let units: Vec<_> = stations.into_iter().flat_map(|station| scene.view().units_of(station)).collect();
    let list = |is_listed: &dyn Fn(UnitId) -> bool| -> Vec<String> {
        let listed = units.iter().map(|one| one.unit).filter(|unit| is_listed(*unit));
        listed.map(|unit| format!("{}/{}", unit.station, unit.unit)).collect()
    };
    let is_annulled = |unit| notices::explain_annulment(scene, unit).is_some();
    let size = scene.published.checkpoint.size.get();
    let mut outdated = Vec::new();
    for unit in units.iter().filter(|unit| unit.hand.is_some() || unit.machine.is_some()) {
        let lists = scene.site.record_index.now();
        let lines = lists.station(unit.unit.station).iter().filter(|line| line.unit == unit.unit.unit);
        let leaves = lines.filter(|line| line.is_kind(Kind::Protocol) && line.verdict < 2).map(|line| line.leaf);
        let is_in_force = |leaf: u64| unit.hand.iter().chain(&unit.machine).any(|protocol| protocol.leaf == leaf);
        outdated.extend(leaves.filter(|leaf| *leaf < size && !is_in_force(*leaf)));
    }
    json!({
        "election": scene.site.core.trust().election_id().to_string(),
        "size": size.min(scene.site.record_index.now().size()),
        "outdated": outdated,
        "annulled": list(&is_annulled),
        "recounted": list(&|unit| scene.has_notice(unit) && !is_annulled(unit)),
        "flagged": list(&|unit| scene.supplement.assessed_unit(unit).is_some_and(|one| one.needs_attention)),
    })
}

/// Returns the verification script's translated messages, keyed by name. The extra key `kinds` maps each record kind's
/// number to its name, and `fallback` identifies the script that is loaded only if WebCrypto cannot check signatures.
///
/// The strings are embedded in a `<script>` element. All of them are compiled into the program, and a test checks that
/// none could close the element early.
fn script_messages(lang: Language) -> Value {
    let kinds: BTreeMap<String, &str> = (1..=u16::from(u8::MAX))
        .filter(|number| Kind::from_number(*number).is_some())
        .map(|number| (number.to_string(), lists::kind_word(lang, number)))
        .collect();
    let mut messages: Value = words::translate_messages(lang).into_iter().collect();
    messages["kinds"] = json!(kinds);
    messages["fallback"] =
        json!({ "file": assets::FALLBACK.relative_address(), "integrity": assets::FALLBACK.integrity() });
    messages
}

/// Returns the base address that the page was requested from, so that its commands work when pasted.
pub(super) fn own_address(scene: &Scene) -> String {
    scene.own.clone()
}

/// Serves `GET /{lang}/how`, the page that explains how to check the election.
pub(super) fn how(scene: Scene) -> Response {
    let site = &scene.site;
    let id = site.core.trust().election_id();
    let main = html! {
        p { (scene.say("You do not have to trust this page or this server. Every record is in a ledger that several \
             organisations jointly sign and publish. Nobody can change it unnoticed.")) }
        ol {
            li { (scene.say("Compare the genesis digest below with the one that the commission or observers have \
                 published on paper. All other checks rely on it.")) br; code { (id) } }
            li { (scene.say("In the browser: open your receipt or a court bundle on the “Verify” page, or press the button next \
                 to any record. The script checks the proof and the organisations' signatures itself.")) " " a href=(scene.link("verify")) { (scene.say("Verify")) } }
            li { (scene.say("If you do not trust this server, save the verification page and open it offline on another \
                 computer. The script is short enough to read.")) " " a href=(scene.link("verify.html")) { (scene.say("Save this verification page (works offline)")) } }
            li {
                (scene.say("With a program: tamga downloads the whole ledger and rechecks every signature and every verdict."))
                pre tabindex="0" { "tamga audit " (own_address(&scene)) " --genesis " (id) }
            }
            li {
                (scene.say("With other open-source programs (C2SP tlog-tiles): this command writes the keys that they need. \
                     They must check the organisations' signatures, because the log key alone proves nothing."))
                pre tabindex="0" { "tamga checkpoint " (own_address(&scene)) " --genesis " (id) " --policy policy.txt" }
            }
        }
        p.note { (scene.say("These checks do not prove that a ballot was read correctly, that people voted freely, or that no extra \
             ballots were put in a box. Paper ballots, recounts and observers guard against those risks.")) }
        // A mirror has no information about nodes.
        @if !scene.site.core.nodes().is_empty() { (nodes(&scene)) }
    };
    PageContent::new("how", scene.say("How to check this yourself"), main).answer(&scene)
}

fn nodes(scene: &Scene) -> Html {
    let lang = scene.lang;
    let nodes = scene.site.core.nodes();
    html! {
        section aria-labelledby="nodes" {
            h2 #nodes { (scene.say("The organisations' servers")) }
            p.aside { (scene.say("This information comes from this server and is not signed.")) }
            div.wide tabindex="0" role="region" aria-labelledby="nodes" {
                table {
                    thead {
                        tr {
                            th scope="col" { (scene.say("Server")) }
                            th scope="col" { (scene.say("Organisation")) }
                            th.n scope="col" { (scene.hyphenate(scene.lang.say_as("number", "Entries"))) }
                            th.n scope="col" { (scene.say_column("Last contact")) }
                        }
                    }
                    tbody {
                        @for node in &nodes {
                            tr {
                                th scope="row" { (node.id) }
                                td { (organisation(&scene.site, lang, &node.organisation)) }
                                td.n {
                                    @match node.size {
                                        Some(size) => (lang.number(size)),
                                        None => "–",
                                    }
                                }
                                td.n {
                                    @match (node.own, node.heard_ms) {
                                        (true, _) => (scene.say("this server")),
                                        (false, Some(ms)) => { (lang.number(ms / 1_000)) " " (scene.say("s ago")) },
                                        (false, None) => (scene.say("no contact")),
                                    }
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Serves `GET /{lang}/verify`, the verification page. Only the field for a protocol's code is unfolded.
pub(super) fn verify(scene: Scene) -> Response {
    let main = html! {
        @if scene.has_roll() { (code_field(&scene)) (super::printed::render_link(&scene, None)) }
        (embed_script_messages(&scene, scene.definition.stations().keys().copied()))
        (forms(scene.lang, false, scene.has_roll()))
        details.more {
            summary { (scene.say("Verify without this site")) }
            p { a href=(scene.link("verify.html")) download="tamga-verify.html" { (scene.say("Save this verification page (works offline)")) } }
            p {
                (scene.say("Read the script")) ": "
                @for script in SCRIPTS.iter().chain([&assets::FALLBACK]) { a href=(format!("/site/{}", script.name)) { (script.name) } " " }
            }
        }
    };
    PageContent::new("verify", scene.say("Verify"), main).scripts(&SCRIPTS).answer(&scene)
}

/// Renders a form for entering the short code on a paper protocol. It opens the page that compares the paper with the
/// ledger.
fn code_field(scene: &Scene) -> Html {
    html! {
        form #code-form .find.panel.main method="get" action=(scene.link("find")) {
            p { (scene.say("Do the results on this site match the protocol that was posted at your polling station?")) }
            label for="code" { (scene.say("Code on the paper protocol")) }
            div {
                input #code type="search" name="q" maxlength="200" required autocomplete="off" spellcheck="false"
                    aria-describedby="code-hint";
                button type="submit" { (scene.say("Compare")) }
            }
            small #code-hint { (scene.say("Ten letters and digits next to the QR code, such as 7K2MD-9XQ4B.")) }
        }
    }
}

const fn explain_missing_forms(lang: Language) -> &'static str {
    lang.say(
        "If no form appears here, this page's scripts are not running: they are disabled, they failed to load, or the \
         browser is too old. Reload the page, or try a newer browser or another device. The tamga program runs the \
         same checks without a browser.",
    )
}

/// Renders the verification forms, each folded, with a notice that they need JavaScript. The page that `is_saved` for
/// offline use exists to check files, so there the form for files and the settings are unfolded.
fn forms(lang: Language, is_saved: bool, has_roll: bool) -> Html {
    let say = |english: &'static str| lang.say(english);
    html! {
        p.aside { (say("Verification happens in this browser. The server sees only the addresses of the files it needs.")) }
        // The script hides this notice when it shows the form. `noscript` would not cover a script that fails to load.
        p.note.preliminary.without-script { (explain_missing_forms(lang)) }
        form #verify-form .script-only data-kept hidden {
            details.more #own hidden[!has_roll] {
                summary { (say("My identification")) }
                p { (say("Once voting is sealed, you can use the code that the registry gives you to find your own \
                     identification, or proof that there is none. The code is not sent to the server: your browser \
                     downloads a whole section of the list and searches it.")) }
                p { label for="tag" { (say("Code from the registry (72 characters)")) } input #tag type="text" autocomplete="off" spellcheck="false"; }
                p { button #verify-tag type="button" { (say("Find")) } }
                p { (say("You can also follow your ballot to your station's protocol and to the total. The \
                     server then learns where and roughly when you voted, and may be able to tell who is asking. The \
                     ledger never shows how you voted.")) }
                p { button #follow-tag type="button" { (say("Follow my ballot")) } }
            }
            @if !is_saved { h2 { (say("For observers, lawyers and experts")) } }
            details.more open[is_saved] {
                summary { (say("Receipt or court bundle (file or text)")) }
                p { label for="receipt-file" { (say("Open a file")) } input #receipt-file type="file"; }
                p { label for="receipt" { (say("or paste its text here")) } textarea #receipt rows="4" spellcheck="false" {} }
                p { button #verify-receipt type="submit" { (say("Verify")) } }
            }
            (super::scans::render_check(lang))
            details.more {
                summary { (say("An entry, by its number")) }
                p { label for="leaf" { (say("Entry number")) } input #leaf type="number" min="0" inputmode="numeric"; }
                p { button #verify-leaf type="button" { (say("Verify")) } }
            }
            details.more {
                summary { (say("Compare servers")) }
                p { (say("Enter server addresses, one per line. The browser asks each server for the state of its ledger \
                     and checks that the ledgers are consistent.")) }
                p { label for="nodes-list" { (say("Server address")) } textarea #nodes-list rows="3" spellcheck="false" {} }
                p { button #compare type="button" { (say("Compare")) } }
            }
            details.more open[is_saved] {
                summary { (say("Settings: the genesis digest and the server")) }
                p {
                    label for="election" { (say("Genesis digest (as published on paper)")) }
                    input #election type="text" autocomplete="off" spellcheck="false" aria-describedby="election-hint";
                    small #election-hint { (say("If you leave this empty, the id supplied by the server is used, and the check cannot tell \
                         whether that id is false.")) }
                }
                p { label for="node" { (say("Server address")) } input #node type="url" autocomplete="off" spellcheck="false"; }
                p {
                    label for="genesis-file" { (say("Genesis record file (needed to check a receipt offline; a bundle already includes it)")) }
                    input #genesis-file type="file" aria-describedby="genesis-hint";
                    small #genesis-hint { (say("The genesis record is the ledger's first record. It names the election and the \
                         organisations that sign its results.")) }
                }
            }
            // The script moves this element next to the button that was pressed.
            div #verify-result role="status" aria-live="polite" tabindex="-1" {}
        }
    }
}

/// `GET /{lang}/verify.html` returns the verification page as a single file for offline use.
pub(super) fn offline_page(scene: Scene) -> Response {
    let lang = scene.lang;
    // Embed what is needed to verify a receipt. The script checks it against the genesis digest that the reader enters.
    let genesis = scene.site.core.entry(LeafIndex::ZERO).unwrap_or_default();
    let history = scene.site.core.history();
    // Embed the requested host as the default server. The reader can override it in the form.
    let host = scene.own.split_once("://").map_or("", |(_, host)| host);
    let whole = html! {
        (DOCTYPE)
        html lang=(lang.code()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (parallel::label(&scene.site, lang, lang.say("Verify"))) " · Tamga" }
                style { (constant(assets::STYLE.text)) }
            }
            body data-site=(host) {
                main #main {
                    @if scene.site.core.trust().election().real != Code::TRUE {
                        p.rehearsal role="note" { (tamga_labels::rehearsal_notice(scene.lang)) }
                    }
                    (parallel::banner(&scene.site, lang))
                    (super::publication::banner(&scene.site, lang))
                    h1 { (lang.say("Verify")) }
                    (embed_script_messages(&scene, scene.definition.stations().keys().copied()))
                    (forms(lang, true, scene.has_roll()))
                }
                @for (id, bytes) in [("enclosed-genesis", genesis), ("enclosed-history", history)] {
                    script id=(id) type="text/plain" { (Html::from_already_escaped(BASE64.encode(bytes))) }
                }
                @for script in [&assets::FALLBACK].into_iter().chain(&SCRIPTS) { script { (constant(script.text)) } }
            }
        }
    }
    .into_string();
    let tag = tag_of(whole.as_bytes());
    let fields = [
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"tamga-verify.html\""),
    ];
    with_security_headers(with_etag(respond(fields, whole), tag, "no-cache"), "default-src 'none'; sandbox")
}

/// `GET /{lang}/api` renders the OpenAPI document as a page. On a mirror, the page also marks the endpoints that only a
/// node can serve.
pub(super) fn api(scene: Scene) -> Response {
    let first = scene.definition.constituencies().first().map_or(1, |one| one.number);
    let [results, candidates] = if scene.is_single_office() {
        [scene.say("Results and counting progress"), scene.say("Candidates, votes and the winner")]
    } else {
        [
            scene.say("Results and counting progress for all constituencies"),
            scene.say("One constituency: candidates, votes and winners"),
        ]
    };
    let [results, candidates] = match scene.is_parallel() {
        true => [scene.say("Results and counting progress"), scene.say("Comparison with the official figures")],
        false if !scene.definition.counting_rules().is_empty() => {
            [results, scene.say("Votes and the calculation of the outcome")]
        }
        false => [results, candidates],
    };
    let details = if scene.is_parallel() { "differences".to_owned() } else { format!("constituencies/{first}") };
    let commands = [
        (results, "curl", "/api/v1/results".to_owned()),
        (candidates, "curl", format!("/api/v1/{details}")),
        (scene.say("The same data as a table"), "curl -O", scene.link("tables/candidates.csv")),
        (scene.say("Live updates"), "curl -N", "/api/v1/events".to_owned()),
    ];
    let own = own_address(&scene);
    let host = |address: &str| if address.starts_with("/api/") && scene.site.is_mirror { NODE } else { &own };
    let document = serde_json::from_str(OPENAPI).unwrap_or_default();
    let main = html! {
        p { (scene.say("Paste one of these commands into a terminal, or its address into a browser. You do not need a key or an \
             account.")) }
        @if scene.site.is_mirror {
            p.note {
                (scene.say("This is a static copy of the site, with the whole ledger. Addresses marked “nodes only” and \
                     pages for individual pieces of equipment need a server: use any of the ledger's nodes, replacing \
                     https://NODE with its address."))
            }
        }
        @for (what, command, address) in commands {
            p { (what) } pre tabindex="0" { (command) " " (host(&address)) (address) }
        }
        h2 { (scene.say("All addresses")) }
        (api_reference(&scene, &document))
    };
    PageContent::new("api", scene.say("For developers (API)"), main).json("/api/openapi.json").answer(&scene)
}

/// Renders `text`, showing the parts between backticks as code, as Markdown does.
fn with_code(text: &str) -> Html {
    html! {
        @for (place, part) in text.split('`').enumerate() {
            @if place % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}

/// Renders the API reference. It stays in English, because its readers are programmers.
fn api_reference(scene: &Scene, document: &Value) -> Html {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let mut paths: Vec<(&String, &Value)> = document["paths"].as_object().into_iter().flatten().collect();
    // List the commonly used endpoints first. Tiles and bundles are for verifiers.
    paths.sort_by_key(|(path, _)| (!path.starts_with("/api/v1/"), path.as_str()));
    let id = |path: &str| path.replace(['/', '{', '}', '*'], "-");
    let only_nodes = |path: &str| {
        html! { @if !files::has_answer(&scene.site, path) { " " small { (scene.say("nodes only")) } } }
    };
    html! {
        p lang="en" { (with_code(&text(&document["info"]["description"]))) }
        ul.plain { @for (path, _) in &paths { li { a href=(format!("#{}", id(path))) { code { (path) } } (only_nodes(path)) } } }
        @for (path, item) in paths {
            @let (method, operation) = [("GET", &item["get"]), ("POST", &item["post"])][usize::from(item["get"].is_null())];
            section.operation lang="en" {
                h3 id=(id(path)) { code { (method) " " (path) } }
                p { (with_code(&text(&operation["summary"]))) }
                @if let Some(parameters) = operation["parameters"].as_array() {
                    dl {
                        @for parameter in parameters {
                            dt { code { (text(&parameter["name"])) } }
                            dd { (with_code(&text(&parameter["description"]))) }
                        }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tests the signature verification in the site's browser script. The test runs the script in Node.js, where it
    /// behaves the same as in a browser.
    #[test]
    #[ignore = ".ci/run: needs Node.js"]
    fn browser_script_accepts_only_validly_signed_data() {
        crate::tests::run_script("signatures.mjs");
    }

    #[test]
    #[ignore = ".ci/run: needs Node.js"]
    fn the_script_follows_the_signature_vectors_with_and_without_webcrypto() {
        crate::tests::run_script("fallback-vectors.mjs");
    }

    #[test]
    #[ignore = ".ci/run: needs Node.js and the npm packages"]
    fn the_fallback_script_is_built_from_the_pinned_packages() {
        assert!(
            !assets::FALLBACK.text.contains("</") && !assets::FALLBACK.text.contains("<!--"),
            "it is embedded in HTML"
        );
        crate::tests::run_script("fallback-build.mjs");
    }

    #[test]
    fn a_page_whose_scripts_do_not_run_says_what_to_do_instead() {
        for lang in Language::ALL {
            let forms = forms(lang, false, true).into_string();
            let (seen, _) = forms.split_once("<form").unwrap();
            assert!(seen.contains(explain_missing_forms(lang)), "{seen}");
            assert!(!seen.contains("<noscript") && !seen.contains("hidden"), "{seen}");
        }
    }

    #[test]
    #[ignore = ".ci/run: needs Node.js"]
    fn the_verify_page_script_passes_its_tests() {
        crate::tests::run_script("verify-page.mjs");
    }

    #[test]
    fn browser_script_is_translated_into_all_three_languages() {
        for (name, _) in words::translate_messages(Language::En) {
            let used = SCRIPTS.iter().any(|script| script.text.contains(&format!("\"{name}\"")));
            assert!(used, "nobody says {name}");
        }
        for (lang, working) in
            [(Language::Ky, "Текшерилүүдө…"), (Language::Ru, "Проверяется…"), (Language::En, "Checking…")]
        {
            let messages = script_messages(lang);
            assert!(!messages.to_string().contains("</"), "it stands inside a script element");
            assert_eq!(messages["kinds"]["20"], lists::kind_word(lang, 20));
            let unnamed =
                messages["kinds"].as_object().unwrap().values().filter(|name| *name == lang.say("Another record"));
            assert_eq!(unnamed.count(), 0, "every kind has a name of its own");
            assert_eq!(messages["working"], working);
        }
    }
}
