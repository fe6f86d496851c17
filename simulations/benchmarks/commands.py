"""Times the commands of `tamga` that read a country's worth of rows."""

import secrets
import sys
from pathlib import Path

from .bench import Bench, Command, Figures, find_free_ports

ORDINARY_STATIONS = 2_492
PAPER_PROTOCOLS = Path(__file__).resolve().parents[1] / "paper-protocols.py"
CANDIDATES = 14


def measure_roll_import(bench: Bench, voters: int) -> Figures:
    """Imports two of the eight columns in a population register's table, which takes 140 bytes for each voter."""
    with (bench.work / "register.csv").open("w", encoding="utf-8") as table:
        table.write("№,ПИН,Фамилия,Имя,Отчество,Дата рождения,Адрес,Участок\n")
        for row in range(voters):
            # The numbers are odd, because one that ends in zeros looks truncated by a spreadsheet.
            pin = f"{1 + row % 2}{10_000_000_001 + 38 * row:013}"
            address = f'"ул. Чуй, д. {row % 300}, кв. {row % 90}"'
            station = 1 + row % ORDINARY_STATIONS
            table.write(f"{row + 1},{pin},Токтогулова,Айсулуу,Нурлановна,01.02.1980,{address},{station}\n")
    for key in (bench.work / "registry.hex", bench.work / "commission.hex"):
        key.touch(0o600)
        key.write_text(secrets.token_hex(32))
    columns = ["--pin-column", "ПИН", "--station-column", "Участок"]
    keys = ["--registry-key", "registry.hex", "--commission-key", "commission.hex", "--genesis", secrets.token_hex(32)]
    usage = bench.time_tamga("roll", ["roll", "import", "register.csv", *columns, *keys, "--out", "roll.tamga"])
    return usage | {"voters": voters}


def measure_table_check(bench: Bench, rows: int) -> Figures:
    """Checks a CSV file of 27 columns, in which every control relation holds."""
    lines = range(1, 13)
    headings = ["station", *(f"line {line}" for line in lines), *(f"c{number}" for number in range(1, CANDIDATES + 1))]
    with (bench.work / "protocols.csv").open("w", encoding="utf-8") as table:
        table.write(";".join(headings) + "\n")
        for row in range(1, rows + 1):
            ballots = 500 + row % 100
            valid = ballots + 5
            form = [1000, 900, 0, ballots, 10, 890 - ballots, 10, ballots, 5, valid, 0, 0]
            votes = [valid - (CANDIDATES - 1)] + [1] * (CANDIDATES - 1)
            table.write(";".join(map(str, [row, *form, *votes])) + "\n")
    mapping = ['[identify]\nprecinct = "station"\n[lines]', *(f'{line} = "line {line}"' for line in lines)]
    mapping.append(f'[votes]\ncandidates = {{ from = "c1", to = "c{CANDIDATES}" }}\n')
    (bench.work / "mapping.toml").write_text("\n".join(mapping))
    arguments = ["protocols", "check", "--form", "ru-20fz-12", "--mapping", "mapping.toml", "protocols.csv"]
    return bench.time_tamga("check", arguments) | {"rows": rows}


def measure_commands(bench: Bench) -> Figures:
    paper: Command = [sys.executable, PAPER_PROTOCOLS, bench.programs, "--ports", *find_free_ports(9)]
    return {
        "paper_protocols": bench.run_json("paper-protocols", [*paper, "--stations", 5 if bench.is_quick else 2_413]),
        "roll_import": measure_roll_import(bench, 1_000 if bench.is_quick else 4_300_000),
        "table_check": measure_table_check(bench, 100 if bench.is_quick else 100_000),
    }
