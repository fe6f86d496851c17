"""The trial's election: who takes part, and the tables that they import."""

from datetime import datetime, timedelta, timezone

ORGANISATIONS = ["cec", "university", "observers", "lawyers"]
HOLDERS = ORGANISATIONS[:3]
# The size of each station's roll. The first station carries the load. The others stay below ten ballots each, so their
# counts are hidden, and only the holders can open their total, which needs three stations.
ROLLS = {1001: 900, 1002: 12, 1003: 12, 1004: 12}
BUSY_STATION = 1001
MEMBERS = {"Айгуль": "председатель", "Бермет": "секретарь", "Чолпон": "член"}
SURNAMES = {1001: "Абдиева", 1002: "Бакирова", 1003: "Жумаева", 1004: "Кадырова"}
BISHKEK = timezone(timedelta(hours=6))


def format_table(*rows: str) -> bytes:
    return "".join(f"{row}\n" for row in rows).encode()


def format_number(station: int, voter: int) -> str:
    return f"9{station:07}{voter:06}"


def list_members(station: int) -> list[str]:
    return [f"{SURNAMES[station]} {name}" for name in MEMBERS]


def list_lines(station: int, ballots: int) -> list[int]:
    """Returns the figures of a protocol's numbered lines."""
    return [ROLLS[station], ballots, 0, ballots, 0, ballots, 0, ballots]


def count_votes(ballots: int) -> list[int]:
    """Returns the votes for the three candidates, against all, and invalid. The second candidate has a majority."""
    return [ballots // 4, ballots - ballots // 4 - 1, 1, 0, 0]


def find_last_minute() -> datetime:
    """Returns a closing time that has just passed, and is later than midnight of its day."""
    now = datetime.now(BISHKEK)
    return now - timedelta(minutes=1) if (now.hour, now.minute) == (0, 0) else now


CANDIDATES_TABLE = format_table(
    "ФИО;Пол;Очередность регистрации", "Асанов Азамат;м;2", "Бекова Айгуль;ж;3", "Исаков Данияр;м;1"
)
STATIONS_TABLE = format_table(
    "УИК;Адрес;Область;ТИК;АСУ",
    *(f"{station};Бишкек, школа № {station};Город Бишкек;Ленинская;нет" for station in ROLLS),
)
MEMBERS_TABLE = format_table(
    "УИК;ФИО;Должность",
    *(f"{station};{SURNAMES[station]} {name};{role}" for station in ROLLS for name, role in MEMBERS.items()),
)
VOTERS_TABLE = format_table(
    "ПИН;УИК;ФИО",
    *(f"{format_number(station, at)};{station};Абдиев Азамат" for station, size in ROLLS.items() for at in range(size)),
)
