//! The monitor's terminal UI. It shows each source's state, the published checkpoint and any alarms. Pressing `q`
//! quits.

use crate::support::labels::alarm_label;
use ratatui::backend::CrosstermBackend;
use ratatui::crossterm::event::{self, Event as Input, KeyCode, KeyModifiers};
use ratatui::crossterm::execute;
use ratatui::crossterm::terminal::{EnterAlternateScreen, LeaveAlternateScreen, disable_raw_mode, enable_raw_mode};
use ratatui::layout::{Constraint, Layout};
use ratatui::style::{Color, Style};
use ratatui::text::{Line, Span};
use ratatui::widgets::{Block, Paragraph, Row, Table, Wrap};
use ratatui::{Frame, Terminal};
use std::collections::VecDeque;
use std::io::{self, Stdout, stdout};
use std::time::{Duration, Instant};
use tamga_client::monitor::{Alarm, Event, Monitor, Round};
use tamga_words::{Language, say};

/// The number of past events that the screen keeps.
const LINES_MAX: usize = 200;

pub(super) struct Screen {
    terminal: Terminal<CrosstermBackend<Stdout>>,
    lines: VecDeque<(bool, String)>,
    last: Option<(Round, Vec<String>, String)>,
    language: Language,
}

impl Screen {
    pub(super) fn open(language: Language) -> io::Result<Self> {
        enable_raw_mode()?;
        execute!(stdout(), EnterAlternateScreen)?;
        let terminal = Terminal::new(CrosstermBackend::new(stdout()))?;
        Ok(Self { terminal, lines: VecDeque::new(), last: None, language })
    }

    pub(super) fn show(&mut self, monitor: &Monitor, round: &Round) -> io::Result<()> {
        for event in &round.events {
            let bad = event.alarm().is_some_and(|alarm| alarm.kind.is_lie());
            self.lines.push_front((bad, format_event(event, self.language)));
        }
        self.lines.truncate(LINES_MAX);
        let standing = monitor.standing().into_iter();
        let standing = standing.map(|(kind, about)| format!("{}: {about}", alarm_label(kind, self.language))).collect();
        let title = &monitor.trust().election().title;
        let title = match self.language {
            Language::Ky => &title.ky,
            Language::Ru => &title.ru,
            Language::En => &title.en,
        };
        self.last = Some((round.clone(), standing, title.clone()));
        self.draw()
    }

    fn draw(&mut self) -> io::Result<()> {
        let Self { terminal, lines, last, language } = self;
        if let Some((round, standing, title)) = last {
            let view = RoundView { round, standing, title, language: *language };
            terminal.draw(|frame| paint(frame, &view, lines))?;
        }
        Ok(())
    }

    /// Waits for `pause`, redrawing on resize. Returns false if the user quits.
    pub(super) fn pause(&mut self, pause: Duration) -> bool {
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
        let _ = execute!(stdout(), LeaveAlternateScreen);
    }
}

fn is_quit_key(code: KeyCode, modifiers: KeyModifiers) -> bool {
    matches!(code, KeyCode::Char('q') | KeyCode::Esc)
        || (code == KeyCode::Char('c') && modifiers.contains(KeyModifiers::CONTROL))
}

/// The result of the last polling round.
struct RoundView<'a> {
    round: &'a Round,
    standing: &'a [String],
    title: &'a str,
    language: Language,
}

fn paint(frame: &mut Frame<'_>, view: &RoundView<'_>, lines: &VecDeque<(bool, String)>) {
    let round = view.round;
    let language = view.language;
    let sources = u16::try_from(round.sources.len()).unwrap_or(u16::MAX).saturating_add(3);
    let areas = Layout::vertical([
        Constraint::Length(5),
        Constraint::Length(sources.min(frame.area().height / 2)),
        Constraint::Min(3),
    ])
    .split(frame.area());
    let [head, table, history] = areas.as_ref() else { return };
    frame.render_widget(summary_widget(view), *head);
    frame.render_widget(sources_table(round, language), *table);
    let text: Vec<Line<'_>> = lines.iter().map(|(bad, text)| coloured(*bad, text)).collect();
    let title = language.say(" events (press q to quit) ");
    let block = Block::bordered().title(title);
    frame.render_widget(Paragraph::new(text).wrap(Wrap { trim: false }).block(block), *history);
}

fn coloured(bad: bool, text: &str) -> Line<'_> {
    let style = if bad { Style::default().fg(Color::Red) } else { Style::default() };
    Line::from(Span::styled(text, style))
}

fn summary_widget<'a>(view: &RoundView<'a>) -> Paragraph<'a> {
    let RoundView { round, standing, title, language } = view;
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
    let (colour, state) = if standing.is_empty() {
        (Color::Green, language.say("no problems").to_owned())
    } else {
        (Color::Yellow, standing.join("; "))
    };
    let lines = vec![Line::from(published), Line::from(Span::styled(state, Style::default().fg(colour)))];
    Paragraph::new(lines).wrap(Wrap { trim: false }).block(Block::bordered().title(format!(" {title} ")))
}

fn sources_table(round: &Round, language: Language) -> Table<'_> {
    let rows = round.sources.iter().map(|source| {
        let size = source.size.map_or_else(|| "–".to_owned(), |size| size.to_string());
        let row = Row::new([source.name.clone(), size, source.problem.clone().unwrap_or_default()]);
        if source.problem.is_some() { row.style(Style::default().fg(Color::Yellow)) } else { row }
    });
    let head = [language.say("source"), language.say("entries"), language.say("problem")];
    let widths = [Constraint::Percentage(35), Constraint::Length(12), Constraint::Fill(1)];
    Table::new(rows, widths).header(Row::new(head)).block(Block::bordered())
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
