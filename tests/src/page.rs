//! Follows a page of the manual as a reader would, running its commands exactly as they are written.
//!
//! ```text
//! page ─► blocks marked `sh` ─► values for the words in capitals ─► bash, in one folder ─► exit code, what was printed
//! ```
//!
//! | on the page | the reader |
//! |---|---|
//! | a block marked `sh` | pastes it, command by command; variables and the current folder last from one to the next |
//! | `DIGEST`, `HOST:PORT`, a fixed port | substitutes the value that the test has set ([`Reader::substitute`]) |
//! | `tamga-node run …` | starts the node, and continues once all started nodes are ready |
//! | `tamga … &` | starts the service, and continues once it has printed the `text` block that follows |
//! | `# exit code 1` after a command | expects that code, and 0 everywhere else |
//! | a block marked `text` after one marked `sh` | expects these lines in what the last command printed; `…` is anything |
//!
//! A command that does not do what the page says fails the test with page, line and output.

use crate::http;
use crate::program::{ProgramOutput, repository_path, tamga, tamga_node};
use crate::wait::GENEROUS;
use rustix::process::{Pid, Signal, kill_process};
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tamga_node::config::Config;
use tamga_node::run::{ADDRESSES_FILE, Addresses};
use tamga_platform::port::ReservedPort;
use tempfile::TempDir;
use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep, timeout};

/// The time limit for one command. Beside a story with twenty programs, a command gets a small share of one core.
const WITHIN: Duration = Duration::from_secs(600);
/// A shell script that runs the command in `$2`. It preserves variables and the working directory from one command to
/// the next by saving them in the file `$1`.
const SHELL: &str = r#"
trap 'ended=$?; { export -p; printf "cd %q\n" "$PWD"; } > "$1"; exit $ended' EXIT
set -a -o pipefail
. "$1"
eval "$2"
"#;
/// The shell script that starts a node. It uses `exec`, so the node keeps the shell's process id and can be stopped
/// with that id.
const NODE: &str = r#"set -a; . "$1"; eval "exec $2""#;

/// One command on a page of the manual.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// The page and line number of the command.
    pub place: String,
    /// The command as it is written on the page.
    pub command: String,
    /// The exit code that the page of the manual specifies for the command.
    pub code: i32,
    /// The lines that the command must print, if the page shows any.
    pub prints: Vec<String>,
}

/// Returns the commands in the section under `heading`, including its subsections. An empty heading selects the whole
/// page.
///
/// # Panics
/// If there is no such heading, or a command is incomplete.
#[must_use]
pub fn steps(page: &str, text: &str, heading: &str) -> Vec<Step> {
    let depth = |line: &str| line.bytes().take_while(|letter| *letter == b'#').count();
    let mut steps: Vec<Step> = Vec::new();
    let mut block: Option<&str> = None;
    let mut begun: Option<(usize, String)> = None;
    // The heading's level while we are inside its section, and `None` outside it.
    let mut within = heading.is_empty().then_some(0);
    let mut found = within.is_some();
    let mut after_commands = false;
    for (number, line) in (1..).zip(text.lines()) {
        if let Some(mark) = line.trim_start().strip_prefix("```") {
            assert!(begun.is_none(), "{page}:{number}: the command before is not finished");
            after_commands = block.map_or(after_commands, |mark| mark == "sh");
            block = if block.is_none() { Some(mark.trim()) } else { None };
            continue;
        }
        if block.is_none() && (1..=6).contains(&depth(line)) {
            let title = line.trim_start_matches('#').trim();
            if within.is_some_and(|within| within > 0 && depth(line) <= within) {
                within = None;
            }
            if title == heading {
                (within, found) = (Some(depth(line)), true);
            }
        }
        match block {
            Some("sh") if within.is_some() => {
                let (from, mut whole) = begun.take().unwrap_or((number, String::new()));
                whole.push_str(line);
                if is_complete(&whole) {
                    steps.extend(step(format!("{page}:{from}"), whole));
                } else {
                    begun = Some((from, whole + "\n"));
                }
            }
            Some("text") if within.is_some() && after_commands => {
                if let Some(step) = steps.last_mut() {
                    step.prints.push(line.to_owned());
                }
            }
            _ => {}
        }
    }
    assert!(found, "{page} has no heading {heading:?}");
    steps
}

/// Returns whether a shell would consider the command complete: it has no open continuation, quote or here-document.
fn is_complete(command: &str) -> bool {
    if let Some((_, rest)) = command.split_once("<<") {
        let end = rest.trim_start_matches('-').lines().next().unwrap_or_default();
        let end = end.split_whitespace().next().unwrap_or_default().trim_matches(['\'', '"']);
        return rest.lines().skip(1).any(|line| line.trim() == end);
    }
    !["\\", "&&", "||", "|"].iter().any(|more| command.trim_end().ends_with(more)) && shlex::split(command).is_some()
}

fn step(place: String, command: String) -> Option<Step> {
    let says = command.rsplit_once("# exit code ").map(|(_, rest)| rest);
    let digits = says.map(|rest| rest.chars().take_while(char::is_ascii_digit).collect::<String>());
    let code = digits.and_then(|digits| digits.parse().ok()).unwrap_or(0);
    let command = command.trim().to_owned();
    let empty = shlex::split(&command).is_some_and(|words| words.is_empty());
    (!empty).then_some(Step { place, command, code, prints: Vec::new() })
}

/// A simulated reader who runs the manual's commands in a temporary folder.
#[derive(Debug)]
pub struct Reader {
    folder: TempDir,
    values: Vec<(String, String)>,
    nodes: Vec<Node>,
    /// The background processes other than nodes. They are killed when this value is dropped.
    services: Vec<Child>,
    ports: Vec<ReservedPort>,
}

#[derive(Debug)]
struct Node {
    place: String,
    process: Child,
    /// The files in which the nodes write their listener addresses. One command can start several nodes.
    addresses: Vec<PathBuf>,
    /// Whether the node's public port serves plain HTTP. If so, the test can poll it for the first checkpoint.
    is_plaintext: bool,
    log: PathBuf,
    ready: bool,
}

impl Reader {
    /// Creates a simulated reader of the manual. Its working folder is empty, and `tamga` and `tamga-node` are on its
    /// PATH.
    #[must_use]
    pub fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let desk = folder.path().join("desk");
        let programs = folder.path().join("programs");
        std::fs::create_dir(&desk).unwrap();
        std::fs::create_dir(&programs).unwrap();
        let path = std::env::var("PATH").unwrap_or_default();
        let reader = Self { folder, values: Vec::new(), nodes: Vec::new(), services: Vec::new(), ports: Vec::new() };
        reader.add_program(&tamga());
        reader.set("PATH", &format!("{}:{path}", programs.display()));
        reader
    }

    /// Puts a program on the PATH.
    pub fn add_program(&self, program: &Path) {
        let link = self.folder.path().join("programs").join(program.file_name().unwrap());
        if !link.exists() {
            std::os::unix::fs::symlink(program, link).unwrap();
        }
    }

    /// Returns the initial working directory for the commands under test.
    #[must_use]
    pub fn desk(&self) -> PathBuf {
        self.folder.path().join("desk")
    }

    /// Sets a shell variable. For example, setting `TAMGA_PASSPHRASE` avoids the passphrase prompt.
    pub fn set(&self, name: &str, value: &str) {
        let state =
            std::fs::read_to_string(self.state()).unwrap_or_else(|_| format!("cd '{}'\n", self.desk().display()));
        let value = shlex::try_quote(value).unwrap();
        std::fs::write(self.state(), format!("{state}export {name}={value}\n")).unwrap();
    }

    /// Copies a file or folder from the repository to the same relative path in the working directory of the commands
    /// under test.
    pub fn copy_from_repository(&self, path: &str) {
        let to = self.desk().join(path);
        std::fs::create_dir_all(to.parent().unwrap()).unwrap();
        let copied = std::process::Command::new("cp").arg("-r").arg(repository_path(path)).arg(to).status().unwrap();
        assert!(copied.success(), "{path} cannot be copied");
    }

    /// Substitutes `value` for `word` in all later commands. Typical words are `DIGEST`, `HOST:PORT` and
    /// `127.0.0.1:8443`.
    pub fn substitute(&mut self, word: &str, value: &str) {
        self.values.retain(|(known, _)| known != word);
        self.values.push((word.to_owned(), value.to_owned()));
        // Substitute longer words first, so that `NEW_DIGEST` takes precedence over `DIGEST`.
        self.values.sort_by_key(|(word, _)| std::cmp::Reverse(word.len()));
    }

    /// Fills in the placeholders in a file that a command has created. It uses the same values as for the placeholders
    /// in commands.
    pub fn substitute_in_file(&self, file: &str) {
        let path = self.desk().join(file);
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(path, self.fill_placeholders(&text)).unwrap();
    }

    fn fill_placeholders(&self, text: &str) -> String {
        self.values.iter().fold(text.to_owned(), |text, (word, value)| replace_word(&text, word, value))
    }

    /// Replaces the given fixed ports with free ones, because another test may be using the fixed ports.
    pub fn use_free_ports(&mut self, before: &str, ports: &[&str]) {
        for port in ports {
            let free = ReservedPort::new().unwrap();
            self.substitute(&format!("{before}{port}"), &format!("{before}{}", free.address().port()));
            self.ports.push(free);
        }
    }

    /// Returns the commands under a heading on a page of the repository.
    ///
    /// # Panics
    /// If the section has no commands.
    #[must_use]
    pub fn steps(&self, page: &str, heading: &str) -> Vec<Step> {
        let steps = steps(page, &std::fs::read_to_string(repository_path(page)).unwrap(), heading);
        assert!(!steps.is_empty(), "{page} has no command below {heading:?}");
        steps
    }

    /// Runs the commands under a heading on a page such as `docs/guides/founding.md`, and returns their results. An
    /// empty heading selects the whole page.
    ///
    /// # Panics
    /// If a command does not do what the page says.
    pub async fn follow(&mut self, page: &str, heading: &str) -> Vec<ProgramOutput> {
        let mut done = Vec::new();
        for step in &self.steps(page, heading) {
            done.push(self.follow_step(step).await);
        }
        done
    }

    /// Like [`run_step`](Self::run_step), but fails the test if the command does not do what the page says.
    ///
    /// # Panics
    /// With the page, line and output.
    pub async fn follow_step(&mut self, step: &Step) -> ProgramOutput {
        self.run_step(step).await.unwrap_or_else(|fault| panic!("{fault}"))
    }

    /// Runs a command that is on no page, and expects this exit code.
    pub async fn run(&mut self, code: i32, command: &str) -> ProgramOutput {
        self.follow_step(&Step { place: "the test".to_owned(), command: command.to_owned(), code, prints: Vec::new() })
            .await
    }

    /// Runs one command. A command that starts a node is reported with exit code 0.
    ///
    /// # Errors
    /// Returns the page, line and output if the command does not do what the page says.
    pub async fn run_step(&mut self, step: &Step) -> Result<ProgramOutput, String> {
        let command = self.fill_placeholders(&step.command);
        // Build the node only for pages that need it, because it takes the longest.
        if command.contains("tamga-node") {
            self.add_program(&tamga_node());
        }
        let words = shlex::split(&command).unwrap_or_default();
        if words.len() > 1 && words[0] == "tamga-node" && words[1] == "run" {
            self.start(step, command.split(" #").next().unwrap_or_default().trim_end_matches([' ', '&']), &words);
            return Ok(ProgramOutput::new(&command, ExitStatus::default(), String::new(), String::new()));
        }
        self.nodes_are_ready().await?;
        let fault = |what: &str| format!("{}: {command}\n{what}", step.place);
        if let Some(service) = command.strip_suffix(" &").filter(|_| command.starts_with("tamga ")) {
            return self.start_service(service, &step.prints).await.map_err(|what| fault(&what));
        }
        let output =
            timeout(WITHIN, self.shell(SHELL, &command).stdout(Stdio::piped()).stderr(Stdio::piped()).output());
        let output = output.await.map_err(|_| fault("does not end"))?.unwrap();
        let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
        let ran = ProgramOutput::new(&command, output.status, text(output.stdout), text(output.stderr));
        let printed = ran.text();
        if ran.code != step.code {
            return Err(fault(&format!("ended with {}, not {}:\n{printed}", ran.code, step.code)));
        }
        match first_missing_line(&step.prints, &printed) {
            Some(line) => Err(fault(&format!("does not print {line:?}, but:\n{printed}"))),
            None => Ok(ran),
        }
    }

    /// Stops the nodes that were started, as Ctrl+C would, and waits for them to exit.
    ///
    /// # Panics
    /// If a node does not exit with code 0.
    pub async fn stop_nodes(&mut self) {
        for node in &self.nodes {
            let id = node.process.id().and_then(|id| Pid::from_raw(i32::try_from(id).ok()?));
            kill_process(id.unwrap_or_else(|| panic!("{}: the node ended by itself", node.place)), Signal::INT)
                .unwrap();
        }
        for mut node in self.nodes.drain(..) {
            let ended = timeout(GENEROUS, node.process.wait()).await;
            let ended = ended.unwrap_or_else(|_| panic!("{}: the node does not stop", node.place)).unwrap();
            assert!(ended.success(), "{}: the node ended with {ended}", node.place);
        }
    }

    fn state(&self) -> PathBuf {
        self.folder.path().join("state")
    }

    fn shell(&self, script: &str, command: &str) -> Command {
        let mut shell = Command::new("bash");
        shell.args(["-c", script, "bash"]).arg(self.state()).arg(command);
        shell.current_dir(self.desk()).stdin(Stdio::null()).kill_on_drop(true);
        shell
    }

    /// Starts a background process, and waits until it has printed the expected lines.
    async fn start_service(&mut self, command: &str, expected: &[String]) -> Result<ProgramOutput, String> {
        let log = self.folder.path().join(format!("service-{}.log", self.services.len()));
        let file = std::fs::File::create(&log).unwrap();
        let mut process = self.shell(NODE, command).stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap();
        let began = Instant::now();
        loop {
            let out = String::from_utf8_lossy(&std::fs::read(&log).unwrap()).into_owned();
            if out.ends_with('\n') && first_missing_line(expected, &out).is_none() {
                self.services.push(process);
                return Ok(ProgramOutput::new(command, ExitStatus::default(), out, String::new()));
            }
            let ended = process.try_wait().unwrap();
            if ended.is_some() || began.elapsed() > GENEROUS {
                return Err(format!("did not print {expected:?} ({ended:?}), but:\n{out}"));
            }
            sleep(Duration::from_millis(40)).await;
        }
    }

    fn start(&mut self, step: &Step, command: &str, words: &[String]) {
        let named = words.iter().skip_while(|word| *word != "--config").skip(1).map(String::as_str);
        let mut named: Vec<&str> = named.take_while(|word| !word.starts_with(['-', '&', '#'])).collect();
        if named.is_empty() {
            named.push("node.toml");
        }
        let mut is_plaintext = true;
        let addresses = named.iter().map(|name| {
            let config = self.current().join(name);
            let read = std::fs::read_to_string(&config).map_err(|error| error.to_string());
            let read = read.and_then(|text| Config::from_toml(&text, &config).map_err(|error| error.to_string()));
            let read = read.unwrap_or_else(|error| panic!("{}: {}: {error}", step.place, config.display()));
            is_plaintext &= read.public.plaintext;
            let addresses = read.data_dir.join(ADDRESSES_FILE);
            let _ = std::fs::remove_file(&addresses);
            addresses
        });
        let addresses = addresses.collect();
        let log = self.folder.path().join(format!("node-{}.log", self.nodes.len()));
        let file = std::fs::File::create(&log).unwrap();
        let process = self.shell(NODE, command).stdout(Stdio::null()).stderr(file).spawn().unwrap();
        self.nodes.push(Node { place: step.place.clone(), process, addresses, is_plaintext, log, ready: false });
    }

    /// Returns the shell's working directory after the last command.
    fn current(&self) -> PathBuf {
        let state = std::fs::read_to_string(self.state()).unwrap();
        let folder = state.lines().rev().find_map(|line| line.strip_prefix("cd "));
        let folder = folder.and_then(shlex::split).and_then(|mut words| words.pop());
        folder.map_or_else(|| self.desk(), PathBuf::from)
    }

    async fn nodes_are_ready(&mut self) -> Result<(), String> {
        for node in self.nodes.iter_mut().filter(|node| !node.ready) {
            let began = Instant::now();
            loop {
                let said = node.readiness_status().await;
                if said.as_ref().is_ok_and(|status| *status == 200) {
                    break;
                }
                let ended = node.process.try_wait().unwrap();
                if ended.is_some() || began.elapsed() > GENEROUS {
                    let log = std::fs::read_to_string(&node.log).unwrap_or_default();
                    return Err(format!("{}: the node is not ready ({said:?}, {ended:?}):\n{log}", node.place));
                }
                sleep(Duration::from_millis(40)).await;
            }
            node.ready = true;
        }
        Ok(())
    }
}

impl Default for Reader {
    fn default() -> Self {
        Self::new()
    }
}

impl Node {
    /// Returns 200 if every node that this command started is ready, or else the failing HTTP status. It checks
    /// `/readyz` and then `/checkpoint`, which is unavailable until the first checkpoint is published.
    async fn readiness_status(&self) -> Result<u16, String> {
        for addresses in &self.addresses {
            let status = self.readiness_status_at(addresses).await?;
            if status != 200 {
                return Ok(status);
            }
        }
        Ok(200)
    }

    async fn readiness_status_at(&self, addresses: &Path) -> Result<u16, String> {
        let text = std::fs::read(addresses).map_err(|error| error.to_string())?;
        let addresses: Addresses = serde_json::from_slice(&text).map_err(|error| error.to_string())?;
        let ready = http::get(addresses.admin, "/readyz").await.map_err(|error| error.to_string())?;
        if ready.status != 200 || !self.is_plaintext {
            return Ok(ready.status);
        }
        let checkpoint = http::get(addresses.public, "/checkpoint").await.map_err(|error| error.to_string())?;
        Ok(if checkpoint.status == 503 { 503 } else { 200 })
    }
}

/// Replaces each whole-word occurrence of `word` in `text` with `value`.
fn replace_word(text: &str, word: &str, value: &str) -> String {
    let part = |letter: char| letter.is_alphanumeric() || letter == '_';
    let mut whole = String::new();
    let mut rest = text;
    while let Some(at) = rest.find(word) {
        let before = &rest[..at];
        let after = &rest[at + word.len()..];
        let alone = !before.ends_with(part) && !after.starts_with(part);
        whole += before;
        whole += if alone { value } else { word };
        rest = after;
    }
    whole + rest
}

/// Searches `printed` for each of `lines` in order, and returns the first line that is missing.
fn first_missing_line<'a>(lines: &'a [String], printed: &str) -> Option<&'a str> {
    let plain = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let printed = plain(printed);
    let mut rest = printed.as_str();
    for line in lines {
        for part in line.split('…').map(plain) {
            let Some(at) = rest.find(&part) else { return Some(line) };
            rest = &rest[at + part.len()..];
        }
    }
    None
}
