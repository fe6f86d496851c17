//! The monitor's terminal UI. It shows each source's state, the published checkpoint and any alarms. Pressing `q`
//! quits.

use crate::support::labels::alarm_label;
use crossterm::cursor::{Hide, MoveTo, Show};
use crossterm::event::{self, Event as Input, KeyCode, KeyModifiers};
use crossterm::style::{Color, Print, SetForegroundColor};
use crossterm::terminal::{
    self, Clear, ClearType, EnterAlternateScreen, LeaveAlternateScreen, disable_raw_mode, enable_raw_mode,
};
use crossterm::{execute, queue};
use std::collections::VecDeque;
use std::io::{self, Write as _, stdout};
use std::time::{Duration, Instant};
use tamga_labels::succession::describe_link;
use tamga_verify::monitor::{Alarm, Event, Monitor, Round};
use tamga_words::{Language, say};

/// The number of past events that the screen keeps.
const LINES_MAX: usize = 200;

/// A line of text and its colour.
type Line = (Color, String);

pub(super) struct Screen {
    /// The result of the last polling round.
    summary: Vec<Line>,
    /// Past events, the newest first.
    events: VecDeque<Line>,
    language: Language,
}

impl Screen {
    pub(super) fn open(language: Language) -> io::Result<Self> {
        enable_raw_mode()?;
        execute!(stdout(), EnterAlternateScreen, Hide)?;
        Ok(Self { summary: Vec::new(), events: VecDeque::new(), language })
    }

    pub(super) fn show(&mut self, monitor: &Monitor, round: &Round, problems: &[String]) -> io::Result<()> {
        for event in &round.events {
            let is_lie = event.alarm().is_some_and(|alarm| alarm.kind.is_lie());
            let colour = if is_lie { Color::Red } else { Color::Reset };
            self.events.push_front((colour, format_event(event, self.language)));
        }
        self.events.truncate(LINES_MAX);
        self.summary = summarise_round(monitor, round, self.language);
        self.summary.extend(list_sources(round, self.language));
        self.summary.extend(problems.iter().map(|problem| (Color::Yellow, problem.clone())));
        self.summary.push(plain(""));
        self.summary.push(plain(self.language.say(" events (press q to quit) ").trim()));
        self.draw()
    }

    fn draw(&self) -> io::Result<()> {
        let (width, height) = terminal::size()?;
        let mut rows = self.summary.iter().chain(&self.events).flat_map(|line| wrap_line(line, width.into()));
        let mut out = io::BufWriter::new(stdout());
        for row in 0..height {
            let (colour, text) = rows.next().unwrap_or_else(|| plain(""));
            queue!(out, MoveTo(0, row), Clear(ClearType::CurrentLine), SetForegroundColor(colour), Print(text))?;
        }
        out.flush()
    }

    /// Waits for `pause`, redrawing on resize. Returns false if the user quits.
    pub(super) fn pause(&self, pause: Duration) -> bool {
        let until = Instant::now() + pause;
        while let Some(left) = until.checked_duration_since(Instant::now()).filter(|left| !left.is_zero()) {
            let Ok(true) = event::poll(left) else { continue };
            match event::read() {
                Ok(Input::Key(key)) if is_quit_key(key.code, key.modifiers) => return false,
                Ok(Input::Resize(..)) if self.draw().is_err() => return false,
                Ok(_) => {}
                Err(_) => return false,
            }
        }
        true
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // Ignore errors: nothing can be done if the terminal cannot be restored.
        let _ = disable_raw_mode();
        let _ = execute!(stdout(), SetForegroundColor(Color::Reset), Show, LeaveAlternateScreen);
    }
}

fn is_quit_key(code: KeyCode, modifiers: KeyModifiers) -> bool {
    matches!(code, KeyCode::Char('q') | KeyCode::Esc)
        || (code == KeyCode::Char('c') && modifiers.contains(KeyModifiers::CONTROL))
}

fn plain(text: &str) -> Line {
    (Color::Reset, text.to_owned())
}

/// Splits a line into rows of at most `width` characters. Control characters become spaces, because a source's text
/// must not command the terminal.
fn wrap_line((colour, text): &Line, width: usize) -> Vec<Line> {
    let characters: Vec<char> = text.chars().map(|it| if it.is_control() { ' ' } else { it }).collect();
    if characters.is_empty() {
        return vec![plain("")];
    }
    characters.chunks(width.max(1)).map(|row| (*colour, row.iter().collect())).collect()
}

fn summarise_round(monitor: &Monitor, round: &Round, language: Language) -> Vec<Line> {
    let title = &monitor.trust().election().title;
    let title = match language {
        Language::Ky => &title.ky,
        Language::Ru => &title.ru,
        Language::En => &title.en,
    };
    let cosigned = round.cosigned_s.map_or_else(String::new, |time_s| {
        let ago_s = (round.at_ms / 1_000).saturating_sub(time_s);
        say!(language, ", latest cosignature {ago_s} s ago", ago_s)
    });
    let size = round.size;
    let signed = round.organisations.len();
    let of = round.organisations_of;
    let who = round.organisations.join(", ");
    let judged = round.followed;
    let published = say!(
        language,
        "{size} entries, confirmed by {signed} of {of} organisations ({who}){cosigned}; {judged} verified locally",
        size,
        signed,
        of,
        who,
        cosigned,
        judged
    );
    let alarms = monitor.standing().into_iter();
    let alarms: Vec<_> = alarms.map(|(kind, about)| format!("{}: {about}", alarm_label(kind, language))).collect();
    let state = if alarms.is_empty() {
        (Color::Green, language.say("no problems").to_owned())
    } else {
        (Color::Yellow, alarms.join("; "))
    };
    vec![plain(title), plain(&published), state, plain("")]
}

fn list_sources(round: &Round, language: Language) -> Vec<Line> {
    let heading = language.say("source");
    let names = round.sources.iter().map(|source| source.name.as_str());
    let width = names.chain([heading]).map(|name| name.chars().count()).max().unwrap_or_default();
    let format_row = |name: &str, size: &str, problem: &str| format!("{name:width$}  {size:12}  {problem}");
    let mut rows = vec![plain(&format_row(heading, language.say("entries"), language.say("problem")))];
    for source in &round.sources {
        let size = source.size.map_or_else(|| "–".to_owned(), |size| size.to_string());
        let colour = if source.problem.is_some() { Color::Yellow } else { Color::Reset };
        rows.push((colour, format_row(&source.name, &size, source.problem.as_deref().unwrap_or_default())));
    }
    rows
}

/// Formats an event as one line.
pub(super) fn format_event(event: &Event, language: Language) -> String {
    match event {
        Event::Alarm(Alarm { kind, about, text, at_ms, .. }) => {
            let word = match kind.is_lie() {
                true => language.say("ALARM"),
                false => language.say("alarm"),
            };
            // Details stay in English, with the alarm's slug, for investigators who match them to the evidence files.
            let what = match language {
                Language::En => kind.slug().to_owned(),
                _ => format!("{} [{}]", alarm_label(*kind, language), kind.slug()),
            };
            format!("{} {word} {what} ({about}): {text}", format_utc(*at_ms))
        }
        Event::Over { kind, about, at_ms } => match language {
            Language::En => format!("{} over  {} ({about})", format_utc(*at_ms), kind.slug()),
            _ => {
                let over = language.say("cleared");
                format!("{} {over}: {} ({about})", format_utc(*at_ms), alarm_label(*kind, language))
            }
        },
        Event::Link { link, at_ms } => {
            let urls = link.addresses.iter().map(|address| format!(" {}", address.url));
            format!("{} {}{}", format_utc(*at_ms), describe_link(link, &[], language), urls.collect::<String>())
        }
        Event::Checkpoint { size, organisations, source, at_ms } => {
            let at = format_utc(*at_ms);
            let by = organisations.join(", ");
            say!(language, "{at} published {size} entries, confirmed by {by} ({source})", at, size, by, source)
        }
    }
}

/// Formats a time as `HH:MM:SS UTC`.
fn format_utc(ms: u64) -> String {
    let second = ms / 1_000 % 86_400;
    format!("{:02}:{:02}:{:02} UTC", second / 3_600, second / 60 % 60, second % 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_line_is_wrapped_without_its_control_characters() {
        let rows = wrap_line(&(Color::Red, "ката\u{1b}[2J\nx".to_owned()), 5);
        assert_eq!(rows, [(Color::Red, "ката ".to_owned()), (Color::Red, "[2J x".to_owned())]);
    }
}
