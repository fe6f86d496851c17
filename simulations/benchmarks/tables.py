"""Formats the results as Markdown. The pages show only the main figures; the stored results have all of them."""

import inspect
import textwrap
from collections.abc import Callable, Iterable, Sequence

from .bench import BenchmarkError, Figures
from .results import Results

# The machine that docs/guides/operations.md recommends.
NODE_MEMORY_MIB = 1_024
NODE_DISK_BYTES = 4 * 10**9
# The most stations that an election may have.
STATIONS_MAX = 50_000
# Voters a second during the busiest two hours of the election on 30 November 2025.
PEAK_VOTERS_PER_S = 49


def format_table(headings: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [f"| {' | '.join(cells)} |" for cells in (headings, *rows)]
    return "\n".join([lines[0], "|---" * len(headings) + "|", *lines[1:]])


def format_number(value: float) -> str:
    """Keeps two significant digits of a small number, and no decimals of a large one."""
    return f"{value:,.0f}" if value >= 9.95 else f"{value:#.2g}"


def format_time(seconds: float) -> str:
    if seconds < 1:
        return f"{format_number(seconds * 1_000)} ms"
    return f"{format_number(seconds)} s" if seconds < 300 else f"{seconds / 60:.0f} min"


def format_ms(*milliseconds: float) -> str:
    return ", ".join(format_time(value / 1_000) for value in milliseconds)


def format_bytes(size: float) -> str:
    return f"{format_number(size / 10**9)} GB" if size >= 10**9 else f"{format_number(size / 10**6)} MB"


def format_memory(mib: float) -> str:
    return f"{mib:,.0f} MiB" if mib < 1_024 else f"{format_number(mib / 1_024)} GiB"


def format_usage(usage: Figures) -> str:
    return f"{format_time(usage['seconds'])}, {format_memory(usage['rss_mib'])}"


def name_commits(results: Iterable[Figures]) -> str:
    """Names the commits that were measured, oldest first. Of those with the same code, it names only the first."""
    commits: dict[str, str] = {}
    for result in sorted(results, key=lambda result: result["started"]):
        commits.setdefault(result["code"], f"`{result['commit'][:8]}`")
    return f"commit{'s' if len(commits) > 1 else ''} {' and '.join(commits.values())}"


def format_machine(results: Results) -> str:
    machine = next(iter(results.values()))["machine"]
    days = sorted(result["started"][:10] for result in results.values())
    instructions = ", ".join(machine["instructions"]) or "no instructions for cryptography"
    text = (
        f"Measured on {' to '.join(dict.fromkeys([days[0], days[-1]]))}. "
        f"All nodes and clients shared {machine['cores']} cores of one {machine['processor']} with {instructions}, "
        f"{machine['memory_gib']} GiB, {machine['file_system']} and {machine['system']}. Steal time was at most "
        f"{max(result['steal_percent'] for result in results.values())} %."
    )
    return textwrap.fill(text, 120)


def format_holder_time(report: Figures, *steps: str) -> str:
    """Formats the slowest holder's time for these steps together. An absent holder has none."""
    present = [holder for holder in report["holders"] if holder["release_seconds"] is not None]
    times = [sum(holder[step] for step in steps) for holder in present]
    return format_time(max(times)) if times else "no release"


def find_peak_memory(parliament: Figures, president: Figures) -> int:
    rounds = parliament["rounds"] + president["rounds"]
    return int(max(*parliament["rss_mib_after_pages"], *(one["report"]["node_rss_mib_max"] for one in rounds)))


def format_elections(parliament: Figures, president: Figures) -> str:
    def format_round(one: Figures) -> dict[str, str]:
        report = one["report"]
        proofs = report["proofs"]
        return {
            "entries": f"{report['entries']:,}",
            "accepting all proofs": format_time(proofs["accept_seconds"]) if proofs["stations"] else "none",
            "a holder's release, after the Voting seal": format_holder_time(report, "seal_to_release_seconds"),
            "a holder that starts after the last proof": format_holder_time(report, "audit_seconds", "release_seconds"),
            "a court's audit": format_usage(one["audit"]),
        }

    rounds = [format_round(one) for one in parliament["rounds"] + president["rounds"][:1]]
    headings = ["quantity", "parliament", "president"][: 1 + len(rounds)]
    return format_table(headings, [[name, *(one[name] for one in rounds)] for name in rounds[0]])


def name_etcd(figures: Figures) -> str:
    return f"etcd {figures['etcd'].split()[-1]}"


def select_rows(throughput: Figures, system: str) -> list[Figures]:
    return [row for row in throughput["rows"] if row["system"] == system]


def find_busiest(throughput: Figures, system: str) -> Figures:
    """Returns a system's row with the most clients."""
    return max(select_rows(throughput, system), key=lambda row: row["in_flight"] or 0)


def format_limits(parliament: Figures, president: Figures, throughput: Figures) -> str:
    """Sorts the resources by the size of the election that exhausts them, if their use grows in proportion."""
    rounds = parliament["rounds"] + president["rounds"]
    disk = max(one["node_folder_bytes"] for one in rounds)
    limits: list[tuple[str, float, float, Callable[[float], str]]] = [
        ("a node's memory", find_peak_memory(parliament, president), NODE_MEMORY_MIB, format_memory),
        ("a node's disk, without scans", disk, NODE_DISK_BYTES, format_bytes),
        ("stations", rounds[0]["report"]["stations"], STATIONS_MAX, format_number),
        ("voters a second", PEAK_VOTERS_PER_S, find_busiest(throughput, "tamga")["writes_per_s"], format_number),
    ]
    rows = [
        (name, show(need), show(available), format_number(available / need))
        for name, need, available, show in sorted(limits, key=lambda limit: limit[2] / limit[1])
    ]
    return format_table(["resource", "one country", "available", "countries that fit"], rows)


def format_throughput(throughput: Figures) -> str:
    def compare(name: str, loads: Sequence[Figures], key: str, show: Callable[[float], str]) -> list[str]:
        etcd, tamga = (load[key] for load in loads)
        return [name, show(etcd), show(tamga), format_number(tamga / etcd)]

    rows = []
    for loads in zip(select_rows(throughput, "etcd"), select_rows(throughput, "tamga"), strict=True):
        clients = loads[0]["in_flight"]
        if clients is None:
            rate = loads[0]["offered_per_s"]
            rows.append(compare(f"median latency at {rate:,} a second", loads, "p50_ms", format_ms))
            rows.append(compare("99th percentile at that rate", loads, "p99_ms", format_ms))
        elif clients == 1:
            rows.append(compare("median latency, 1 client", loads, "p50_ms", format_ms))
        elif loads[1] is find_busiest(throughput, "tamga"):
            rows.append(compare(f"records a second, {clients:,} clients", loads, "writes_per_s", format_number))
    return format_table(["quantity", name_etcd(throughput), "Tamga", "ratio"], rows)


def format_cometbft(cometbft: Figures) -> str:
    def format_row(name: str, system: str) -> list[str]:
        figures = cometbft["medians"][system]
        ratio = figures["per_s"] / cometbft["medians"]["cometbft"]["per_s"]
        return [name, format_number(figures["per_s"]), f"{ratio:.2f}", format_ms(figures["one_client_ms"])]

    rows = [
        format_row(f"CometBFT {cometbft['version']}", "cometbft"),
        format_row("Tamga, on streams", "tamga-stream"),
        format_row("Tamga, one call each", "tamga"),
    ]
    rate = f"records a second, {cometbft['clients']:,} clients"
    return format_table(["system", rate, "ratio", "median latency, 1 client"], rows)


def format_pages(rows: list[Figures]) -> str:
    def format_row(row: Figures) -> list[str]:
        name = row["what"] if row["paths"] == 1 else f"{row['paths']:,} {row['what']}"
        rates = [format_number(row[server]["per_s"]) for server in ("node", "nginx")]
        return [name, *rates, f"{row['ratio']:.2f}", format_ms(row["node"]["p99_ms"])]

    headings = ["requests a second", "node", "nginx", "ratio", "node's 99th percentile"]
    return format_table(headings, map(format_row, rows))


def format_readers(readers: Figures) -> str:
    return format_pages(readers["rows"])


def format_verdicts(verdicts: Figures) -> str:
    names = {"quiet": "none", "mixed": f"{verdicts['readers']:,} requests a second", "saturated": "at full speed"}
    latencies = {name: verdicts[case]["verdict_ms"] for case, name in names.items()}
    rows = [[name, format_ms(latency["p50"]), format_ms(latency["p99"])] for name, latency in latencies.items()]
    return format_table(["readers", "median verdict", "99th percentile"], rows)


def format_recovery(recovery: Figures, sick_node: Figures, outage: Figures) -> str:
    def format_failover(system: str) -> str:
        times = recovery["failover"][system]
        return format_ms(times["p50_ms"], times["max_ms"])

    restart = recovery["larger"]["restart"]
    sick = sick_node["verdict_ms"]
    rows = [
        ("the leader is killed", format_failover("tamga")),
        (f"the same in {name_etcd(recovery)}", format_failover("etcd")),
        ("the leader stops responding", format_failover("tamga-frozen")),
        ("a verdict while one of five nodes hangs", format_ms(sick["p50"], sick["max"])),
        (f"a restart with {restart['entries']:,} entries", format_ms(restart["after_kill_p50_ms"], restart["max_ms"])),
        ("an empty node fetches them", format_time(recovery["larger"]["catch_up"]["seconds"])),
        (f"{outage['devices']:,} stations deliver {outage['kept']:,} records", format_time(outage["delivered_s"])),
    ]
    return format_table(["event", "time (median, longest)"], rows)


def format_jobs(commands: Figures, documents: Figures, inbox: Figures, parliament: Figures) -> str:
    roll = commands["roll_import"]
    mirror = parliament["mirror"]
    scans = {"seconds": documents["copied_s"], "rss_mib": max(documents["rss_mib"])}
    jobs = {
        f"importing {roll['voters']:,} voters from CSV": roll,
        f"replicating {format_bytes(documents['disk_bytes'])} of scans": scans,
        "an inbox receives every station's copy": {"seconds": inbox["delivered_s"], "rss_mib": inbox["rss_mib"]},
        f"a mirror's first update ({format_bytes(mirror['bytes'])})": mirror,
    }
    return format_table(["job", "time, peak memory"], [(name, format_usage(usage)) for name, usage in jobs.items()])


def format_protocols(protocols: Figures) -> str:
    if not protocols["sizes"]:
        return "Publishing a table of protocols was not measured."
    size = protocols["sizes"][-1]
    return (
        f"Publishing a table of {size['stations']:,} protocols takes {format_time(size['publish']['seconds'])}, "
        f"and {format_memory(max(size['node_rss_mib']))} on a node."
    )


def collect_figures(results: Results) -> dict[str, Figures]:
    """Returns the figures by part. An optional part that was not measured has no rounds or sizes."""
    absent: dict[str, Figures] = {"president": {"rounds": []}, "protocols": {"sizes": []}}
    return absent | {part: result["figures"] for part, result in results.items()}


def format_headline(results: Results) -> str:
    figures = collect_figures(results)
    machine = next(iter(results.values()))["machine"]
    verdicts = figures["verdicts"]
    latency = verdicts["quiet"]["verdict_ms"]
    rates = [find_busiest(figures["throughput"], system)["writes_per_s"] for system in ("tamga", "etcd")]
    failover = figures["recovery"]["failover"]
    rows = [
        (
            f"verdict on a record, at {verdicts['rate']} records a second",
            f"{format_ms(latency['p50'])} (median), {format_ms(latency['p99'])} (99th percentile)",
        ),
        ("identifications a second", f"{format_number(rates[0])} (etcd: {format_number(rates[1])} writes)"),
        (
            "next record after the leader is killed, or stops responding",
            f"{format_ms(failover['tamga']['p50_ms'], failover['tamga-frozen']['p50_ms'])} (medians)",
        ),
        ("a court's audit of a national election", format_usage(figures["parliament"]["rounds"][0]["audit"])),
    ]
    commits = name_commits(results[part] for part in ("verdicts", "throughput", "recovery", "parliament"))
    where = f"At {commits}, three nodes and their clients share {machine['cores']} cores of one {machine['processor']}:"
    return f"{textwrap.fill(where, 120)}\n\n{format_table(['quantity', 'result'], rows)}"


# The names of each function's parameters are the parts whose figures it shows.
TABLES: dict[str, Callable[..., str]] = {
    "limits": format_limits,
    "elections": format_elections,
    "throughput": format_throughput,
    "cometbft": format_cometbft,
    "readers": format_readers,
    "verdicts": format_verdicts,
    "recovery": format_recovery,
    "jobs": format_jobs,
    "protocols": format_protocols,
}


def list_parts(table: str) -> list[str]:
    return [name.replace("_", "-") for name in inspect.signature(TABLES[table]).parameters]


def format_tables(results: Results, is_complete: bool) -> dict[str, str]:
    """Returns the tables whose parts are among the results. Only a complete set has a machine and a headline."""
    figures = collect_figures(results)
    tables = {}
    try:
        for name, format_one in TABLES.items():
            parts = list_parts(name)
            is_wanted = is_complete or any(part in results for part in parts)
            if is_wanted and all(part in figures for part in parts):
                tables[name] = format_one(*(figures[part] for part in parts))
                if measured := [results[part] for part in parts if part in results]:
                    tables[name] += f"\n\n*At {name_commits(measured)}.*"
        if is_complete:
            tables |= {"machine": format_machine(results), "headline": format_headline(results)}
    except KeyError as error:
        raise BenchmarkError(f"A result lacks the field {error}. It may come from older programs.") from None
    return tables
