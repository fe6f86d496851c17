//! Draws the charts as inline SVG.
//!
//! Axes and labels are placed in percentages of an SVG that has no view box, so text keeps its size at every width.
//! Only the data is scaled, in a nested SVG.

use crate::desks::BIN_MS;
use crate::quick_count::ShareEstimate;
use crate::text::number;
use crate::turnout::Point;
use maud::{Html, html};
use std::fmt::Write as _;
use std::ops::Range;
use tamga_platform::calendar::BishkekTime;
use tamga_words::Language;

/// The number of positions on each axis of a scatter plot: 0% to 100%.
const GRID: usize = 101;
/// The opacities of a scatter plot's dots, from a dot with one station to the dots with the most stations.
const SHADES: [&str; 4] = [".5", ".66", ".82", "1"];

/// Defines the dots of a scatter plot, for [`scatter`] to refer to by `id`.
///
/// Coordinates are rounded to multiples of `step` percent, and stations that coincide share one darker dot. This bounds
/// the size of the markup, however many stations there are.
pub(super) fn dots<'a>(id: &str, points: impl IntoIterator<Item = &'a Point>, step: usize, width: f32) -> Html {
    let snap = |fraction: f64| ((fraction * 100.0 / step as f64).round() as usize).min(100 / step) * step;
    let mut ordinary = vec![0_u32; GRID * GRID];
    let mut named = Vec::new();
    for point in points {
        let cell = (100 - snap(point.y)) * GRID + snap(point.x);
        if point.is_named {
            named.push(cell);
        } else {
            ordinary[cell] += 1;
        }
    }
    named.sort_unstable();
    named.dedup();
    let densest = f64::from(ordinary.iter().copied().fold(8, u32::max));
    let mut shaded = SHADES.map(|_| Vec::new());
    for (cell, count) in ordinary.into_iter().enumerate().filter(|(_, count)| *count > 0) {
        let shade = (f64::from(count).log(densest) * SHADES.len() as f64) as usize;
        shaded[shade.min(SHADES.len() - 1)].push(cell);
    }
    html! {
        g id=(id) {
            @for (cells, opacity) in shaded.iter().zip(SHADES).filter(|(cells, _)| !cells.is_empty()) {
                path.dots d=(dots_path(cells)) stroke-width=(width) opacity=(opacity) {}
            }
            @if !named.is_empty() {
                path.dots.named d=(dots_path(&named)) stroke-width=(width + 0.6) {}
            }
        }
    }
}

/// Returns an SVG path that draws a dot in each of the given grid cells. Each dot is the line cap of a zero-length
/// segment.
fn dots_path(cells: &[usize]) -> String {
    let mut path = String::new();
    let mut previous = None;
    for cell in cells {
        let _ = match previous.replace(cell) {
            Some(previous) if previous / GRID == cell / GRID => write!(path, "m{} 0h0", cell - previous),
            _ => write!(path, "M{} {}h0", cell % GRID, cell / GRID),
        };
    }
    path
}

/// Draws a scatter plot of two percentages, with `intervals` grid intervals on each axis.
pub(super) fn scatter(id: &str, description: &str, intervals: usize) -> Html {
    html! {
        svg.plot.square role="img" aria-label=(description) {
            @for tick in (0..=100).step_by(100 / intervals) {
                line x1={ (tick) "%" } x2={ (tick) "%" } y2="100%" {}
                text.x x={ (tick) "%" } y="100%" dy="17" { (tick) }
                (y_tick(f64::from(tick) / 100.0, &tick.to_string()))
            }
            svg viewBox="0 0 100 100" preserveAspectRatio="none" { use href={ "#" (id) } {} }
        }
    }
}

fn y_tick(fraction: f64, label: &str) -> Html {
    let y = length(1.0 - fraction);
    html! {
        line y1=(y) y2=(y) x2="100%" {}
        text.y y=(y) dx="-7" dy="4" { (label) }
    }
}

/// Formats a fraction of the chart's width or height as an SVG percentage.
fn length(fraction: f64) -> String {
    format!("{:.1}%", fraction.clamp(0.0, 1.0) * 100.0)
}

/// Draws one labelled horizontal bar for each bin. The labels and counts are HTML text, not part of the SVG.
pub(super) fn bars(bins: &[(String, usize)], language: Language) -> Html {
    let largest = bins.iter().map(|(_, count)| *count).fold(1, usize::max);
    html! {
        dl.bars {
            @for (label, count) in bins {
                dt { (label) }
                dd {
                    svg aria-hidden="true" {
                        @if *count > 0 {
                            rect.bar width=(length((*count as f64 / largest as f64).max(0.006))) height="100%" {}
                        }
                    }
                    span { (number(count, language)) }
                }
            }
        }
    }
}

/// Draws an estimated share as a bar with its margin of error, and the official share as a diamond. `scale` is the
/// share that corresponds to the chart's full width.
pub(super) fn interval(estimate: &ShareEstimate, scale: f64) -> Html {
    html! {
        svg.interval aria-hidden="true" {
            rect.pale y="3" width=(length(estimate.share / scale)) height="14" {}
            @if let Some(margin) = estimate.margin {
                @let ends = [estimate.share - margin, estimate.share + margin].map(|end| length(end / scale));
                line x1=(ends[0]) x2=(ends[1]) y1="10" y2="10" {}
                @for end in &ends { line x1=(end) x2=(end) y1="1" y2="19" {} }
            }
            @if let Some(official) = estimate.official {
                svg x=(length(official / scale)) y="10" { path.official d="M0-6 6 0 0 6-6 0z" {} }
            }
        }
    }
}

/// The axes of a chart of 15-minute bins.
#[derive(Debug, Clone)]
pub(super) struct TimeAxes {
    /// The time range that the chart shows, in units of [`BIN_MS`].
    bins: Range<u64>,
    /// The maximum of the vertical axis. It is a multiple of 20.
    top: u64,
    limit: u32,
}

/// One series of a chart: the CSS class that colours it, and its points as `(bin start time, value)`.
pub(super) type Series = (&'static str, Vec<(u64, f64)>);

impl TimeAxes {
    /// The maximum number of time bins. This many bins span two days, which is enough to cover home voting and the
    /// stations abroad.
    const BINS_MAX: usize = 192;

    /// Fits the axes to the bins' start times, which must be in ascending order. If they span more than two days, the
    /// chart shows the two-day window with the most non-empty bins.
    pub(super) fn new(starts_ms: &[u64], highest: u32, limit: u32) -> Self {
        let window = |first: usize| {
            let end_ms = starts_ms[first].saturating_add(Self::BINS_MAX as u64 * BIN_MS);
            &starts_ms[first..starts_ms.partition_point(|start_ms| *start_ms < end_ms).max(first + 1)]
        };
        let shown = (0..starts_ms.len()).map(window).max_by_key(|window| window.len()).unwrap_or_default();
        let hour = |start_ms: Option<&u64>| start_ms.map_or(0, |start_ms| start_ms / BIN_MS / 4);
        let bins = hour(shown.first()) * 4..(hour(shown.last()) + 1) * 4;
        Self { bins, top: (u64::from(highest.max(limit)) + 1).next_multiple_of(20), limit }
    }

    pub(super) fn shows(&self, start_ms: u64) -> bool {
        self.bins.contains(&(start_ms / BIN_MS))
    }

    /// Draws each series in order, followed by a dashed horizontal line at `self.limit`. `labels_max` is the
    /// approximate maximum number of labels on the time axis.
    pub(super) fn draw(&self, series: &[Series], description: &str, labels_max: u64) -> Html {
        let width = self.bins.end - self.bins.start;
        let step = (width / 4).div_ceil(labels_max - 1) * 4;
        let limit = length(1.0 - f64::from(self.limit) / self.top as f64);
        html! {
            svg.plot.wide role="img" aria-label=(description) {
                @for quarter in 0..=4 {
                    (y_tick(quarter as f64 / 4.0, &(self.top / 4 * quarter).to_string()))
                }
                @for offset in (0..=width).step_by(step as usize) {
                    text.x x=(length(offset as f64 / width as f64)) y="100%" dy="17" {
                        (BishkekTime::new((self.bins.start + offset).saturating_mul(BIN_MS)).hour_minute())
                    }
                }
                svg viewBox={ "0 0 " (width) " " (self.top) } preserveAspectRatio="none" {
                    @for (class, values) in series { path class=(class) d=(self.columns_path(values)) {} }
                }
                line.limit y1=(limit) y2=(limit) x2="100%" {}
            }
        }
    }

    fn columns_path(&self, values: &[(u64, f64)]) -> String {
        let mut path = String::new();
        for (start_ms, value) in values.iter().filter(|(start_ms, _)| self.shows(*start_ms)) {
            let _ = write!(path, "M{} {}v-{value}h.85v{value}z", start_ms / BIN_MS - self.bins.start, self.top);
        }
        path
    }
}
