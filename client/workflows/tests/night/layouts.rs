//! Writes seeded elections in every layout, and damages their exports. None may be settled for a loser.

mod withheld;

use super::{Dice, Ledger, define, list_totals, settings};
use tamga_platform::entropy::SeededEntropy;
use tamga_workflows::define::ElectionSettings;

const SEEDS: u64 = 4;
pub(super) const NAMES: [&str; 3] = ["Misalova", "Ulguev", "Primerov"];
const STATIONS: usize = 6;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Layout {
    Wide,
    Transposed,
    Long,
    Groups,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Damage {
    None,
    Cut,
    CutInLastFigure,
    Repeated,
    Added,
    Unfinished,
    Joined,
}

/// A station's number, its votes in the order of [`NAMES`], and whether they are final.
pub(super) type Station = (usize, [u64; 3], bool);

/// Invents stations at which the second candidate wins, but only thanks to the last one.
pub(super) fn invent_stations(dice: &Dice) -> Vec<Station> {
    let mut stations: Vec<Station> = (101..100 + STATIONS)
        .map(|number| {
            let votes = 200 + dice.roll(100) as u64;
            (number, [votes + 1 + dice.roll(40) as u64, votes, dice.roll(90) as u64], true)
        })
        .collect();
    stations.push((100 + STATIONS, [100, 500 + dice.roll(100) as u64, 20], true));
    stations
}

/// Writes a table whose headings and order of columns depend only on `seed`. The second candidate's votes come last.
pub(super) fn write(stations: &[Station], layout: Layout, seed: u64, is_reordered: bool) -> String {
    let dice = Dice(SeededEntropy::new(seed));
    let [station, voters, took_part, invalid, extra] = [
        ["Station", "Voters", "Took part", "Invalid", "Address"],
        ["УИК", "Число избирателей", "Приняли участие", "Недействительные", "Адрес"],
    ][dice.roll(2)];
    let mut fixed = [voters, took_part, invalid, extra, "Counted"];
    dice.shuffle(&mut fixed);
    let order = if is_reordered { [1, 2, 0] } else { [0, 2, 1] };
    let mut rows = vec![[&[station], &fixed[..]].concat().into_iter().map(str::to_owned).collect::<Vec<_>>()];
    rows[0].extend(match layout {
        Layout::Long => vec!["Candidate".to_owned(), "Votes".to_owned()],
        Layout::Groups => (1..=3).flat_map(|group| [format!("Nom {group}"), format!("Voix {group}")]).collect(),
        _ => order.map(|index| NAMES[index].to_owned()).to_vec(),
    });
    for (number, votes, is_final) in stations {
        let cell = |heading: &str| match heading {
            _ if heading == voters => (900 + number).to_string(),
            _ if heading == took_part => (votes.iter().sum::<u64>() + 4).to_string(),
            _ if heading == invalid => "4".to_owned(),
            _ if heading == extra => "School".to_owned(),
            _ => is_final.to_string(),
        };
        let code = if layout == Layout::Transposed { format!("УИК № {number}") } else { number.to_string() };
        let start: Vec<String> = [code].into_iter().chain(fixed.map(cell)).collect();
        let piles = order.map(|index| vec![NAMES[index].to_owned(), votes[index].to_string()]);
        match layout {
            Layout::Long => rows.extend(piles.map(|pile| [start.clone(), pile].concat())),
            Layout::Groups => rows.push([start, piles.concat()].concat()),
            _ => rows.push(start.into_iter().chain(piles.map(|pile| pile[1].clone())).collect()),
        }
    }
    if layout == Layout::Transposed {
        rows = (0..rows[0].len()).map(|column| rows.iter().map(|row| row[column].clone()).collect()).collect();
    }
    rows.iter().map(|row| row.join(";") + "\n").collect()
}

fn damage_export(stations: &[Station], layout: Layout, damage: Damage, seed: u64, dice: &Dice) -> String {
    let write_some = |stations: &[Station]| write(stations, layout, seed, false);
    let whole = write_some(stations);
    let (early, last) = stations.split_at(STATIONS - 1);
    match damage {
        Damage::None | Damage::Added => whole,
        Damage::Cut => {
            let length = whole.chars().count();
            whole.chars().take(length / 2 + dice.roll(length / 2)).collect()
        }
        Damage::CutInLastFigure => whole[..whole.len() - 2 - dice.roll(2)].to_owned(),
        Damage::Repeated => write_some(&[stations, &[(last[0].0, [500, 100, 20], true)]].concat()),
        Damage::Unfinished => write_some(&[early, &[(last[0].0, [40, 30, 0], false)]].concat()),
        Damage::Joined => write_some(early) + &write(last, layout, seed, true),
    }
}

#[test]
fn every_layout_gives_the_true_winner_or_none_whatever_its_damage() {
    let damages = [
        Damage::None,
        Damage::Cut,
        Damage::CutInLastFigure,
        Damage::Repeated,
        Damage::Added,
        Damage::Unfinished,
        Damage::Joined,
    ];
    for seed in 0..SEEDS {
        let dice = Dice(SeededEntropy::new(seed + SEEDS));
        let stations = invent_stations(&dice);
        for layout in [Layout::Wide, Layout::Transposed, Layout::Long, Layout::Groups] {
            let columns: &[&str] = if layout == Layout::Groups { &["name=Nom 1", "count=Voix 1"] } else { &[] };
            for damage in damages {
                let listed = &stations[..STATIONS - usize::from(damage == Damage::Added)];
                let settings =
                    ElectionSettings { spares: Some(u16::from(damage == Damage::Added)), ..settings("plurality") };
                let defined = define(&write(listed, layout, seed, false), columns, &settings).unwrap();
                let total = |index: usize| (NAMES[index], listed.iter().map(|one| one.1[index]).sum());
                assert_eq!(list_totals(&defined), [[0, 2, 1].map(total)], "{layout:?}");

                let export = damage_export(&stations, layout, damage, seed, &dice);
                let mut ledger = Ledger::found(&defined);
                let report = ledger.file(&ledger.request(&export), |_| ());
                let winner = ledger.find_winner();
                let context = format!("seed {seed}, {layout:?}, {damage:?}: {report:?}\n{export}");
                assert!(winner.as_deref().is_none_or(|name| name == NAMES[1]), "{context}");
                assert!(damage != Damage::None || (winner.is_some() && report.unwrap().is_complete()), "{context}");
            }
        }
    }
}
