"""Formats the results as Markdown. Every figure of the performance page is computed here."""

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


def find_first_commit(results: Results) -> str:
    """Returns the commit that the page names. Any later one among the results has the same code."""
    return str(min(results.values(), key=lambda result: result["started"])["commit"][:8])


def format_machine(results: Results) -> str:
    machine = next(iter(results.values()))["machine"]
    days = sorted(result["started"][:10] for result in results.values())
    rows = [
        ("commit", f"`{find_first_commit(results)}`"),
        ("measured", days[0] if days[0] == days[-1] else f"{days[0]} to {days[-1]}"),
        ("processor", f"{machine['processor']}, {machine['cores']} cores"),
        ("instructions for cryptography", ", ".join(machine["instructions"]) or "none"),
        ("system", f"{machine['system']}, {machine['memory_gib']} GiB, {machine['file_system']}"),
        ("highest steal time of any part", f"{max(result['steal_percent'] for result in results.values())} %"),
    ]
    return format_table(rows[0], rows[1:])


def format_holder_time(report: Figures, *steps: str) -> str:
    """Formats the slowest holder's time for these steps together. An absent holder has none."""
    present = [holder for holder in report["holders"] if holder["release_seconds"] is not None]
    times = [sum(holder[step] for step in steps) for holder in present]
    return format_time(max(times)) if times else "no release"


def find_peak_memory(parliament: Figures, president: Figures) -> int:
    rounds = parliament["rounds"] + president["rounds"]
    return int(max(*parliament["rss_mib_after_pages"], *(one["report"]["node_rss_mib_max"] for one in rounds)))


def format_elections(parliament: Figures, president: Figures) -> str:
    def format_proofs(report: Figures, format_value: Callable[[float], str], key: str) -> str:
        return format_value(report["proofs"][key]) if report["proofs"]["stations"] else "no proofs"

    def format_round(one: Figures) -> dict[str, str]:
        report = one["report"]
        return {
            "entries": f"{report['entries']:,}",
            "readers": f"{report['readers']['readers']:,}",
            "the whole simulation": format_time(report["wall_seconds"]),
            "the slowest station's proof": format_proofs(report, format_time, "prove_seconds_max"),
            "accepting all proofs": format_proofs(report, format_time, "accept_seconds"),
            "a holder, from the Voting seal to its release": format_holder_time(report, "seal_to_release_seconds"),
            "a holder that starts after the last proof": format_holder_time(report, "audit_seconds", "release_seconds"),
            "a court's audit, and its memory": format_usage(one["audit"]),
            "peak memory of any node": format_memory(report["node_rss_mib_max"]),
            "a node's data folder": format_bytes(one["node_folder_bytes"]),
        }

    rounds = [format_round(one) for one in parliament["rounds"] + president["rounds"]]
    headings = ["quantity", "parliament", "president", "second round"][: 1 + len(rounds)]
    return format_table(headings, [[name, *(one[name] for one in rounds)] for name in rounds[0]])


def select_rows(throughput: Figures, system: str) -> list[Figures]:
    return [row for row in throughput["rows"] if row["system"] == system]


def find_busiest(throughput: Figures, system: str) -> Figures:
    """Returns a system's row with the most clients."""
    return max(select_rows(throughput, system), key=lambda row: row["in_flight"] or 0)


def format_limits(parliament: Figures, president: Figures, throughput: Figures, documents: Figures) -> str:
    """Sorts the resources by the size of the election that exhausts them, if their use grows in proportion."""
    rounds = parliament["rounds"] + president["rounds"]
    disk = max(one["node_folder_bytes"] for one in rounds)
    audit_seconds = max(one["audit"]["seconds"] for one in rounds)
    limits: list[tuple[str, float, float, Callable[[float], str]]] = [
        ("a node's memory", find_peak_memory(parliament, president), NODE_MEMORY_MIB, format_memory),
        ("a node's disk, without scans", disk, NODE_DISK_BYTES, format_bytes),
        ("stations", rounds[0]["report"]["stations"], STATIONS_MAX, format_number),
        ("voters a second", PEAK_VOTERS_PER_S, find_busiest(throughput, "tamga")["writes_per_s"], format_number),
    ]
    rows = [
        (name, show(need), show(10 * need), show(available), format_number(available / need))
        for name, need, available, show in sorted(limits, key=lambda limit: limit[2] / limit[1])
    ]
    rows.append(("scans", format_bytes(documents["disk_bytes"]), format_bytes(10 * documents["disk_bytes"]), "", ""))
    rows.append(("an audit", format_time(audit_seconds), format_time(10 * audit_seconds), "", ""))
    return format_table(["resource", "one country", "ten", "available", "countries that fit"], rows)


def format_throughput(throughput: Figures) -> str:
    def compare(name: str, loads: Sequence[Figures], key: str, show: Callable[[float], str]) -> list[str]:
        etcd, calls, streams = (load[key] for load in loads)
        return [name, show(etcd), show(calls), format_number(calls / etcd), show(streams)]

    rows = []
    for loads in zip(*(select_rows(throughput, system) for system in ("etcd", "tamga", "tamga-stream")), strict=True):
        clients = loads[0]["in_flight"]
        if clients is None:
            rate = loads[0]["offered_per_s"]
            rows.append(compare(f"median latency at {rate:,} a second", loads, "p50_ms", format_ms))
            rows.append(compare("99th percentile at that rate", loads, "p99_ms", format_ms))
        elif clients == 1:
            rows.append(compare("median latency, 1 client", loads, "p50_ms", format_ms))
        else:
            rows.append(compare(f"records a second, {clients:,} clients", loads, "writes_per_s", format_number))
    etcd = f"etcd {throughput['etcd'].split()[-1]}"
    return format_table(["quantity", etcd, "Tamga", "ratio", "Tamga on streams"], rows)


def format_pages(rows: list[Figures], with_records: bool) -> str:
    def format_row(row: Figures) -> list[str]:
        name = row["what"] if row["paths"] == 1 else f"{row['paths']:,} {row['what']}"
        rates = [format_number(row[server]["per_s"]) for server in ("node", "nginx")]
        cells = [name, *rates, f"{row['ratio']:.2f}", format_ms(row["node"]["p99_ms"])]
        return [*cells, str(row["node"]["records_per_s"])] if with_records else cells

    headings = ["requests a second", "node", "nginx", "ratio", "node's 99th percentile"]
    return format_table([*headings, "records a second"] if with_records else headings, map(format_row, rows))


def format_readers(readers: Figures) -> str:
    return format_pages(readers["rows"], with_records=True)


def format_results_site(parliament: Figures) -> str:
    memory = format_memory(max(parliament["rss_mib_after_pages"]))
    return f"{format_pages(parliament['pages'], with_records=False)}\n\nAfter that, no node has exceeded {memory}."


def format_verdicts(verdicts: Figures) -> str:
    names = {
        "quiet": "none",
        "mixed": f"up to {verdicts['readers']:,} requests a second to one node",
        "saturated": "full speed against one node",
        "files": "full speed against nginx only",
    }
    rows = []
    for case, name in names.items():
        latency = verdicts[case]["verdict_ms"]
        rows.append([name, *map(format_ms, (latency["p50"], latency["p99"], verdicts[case]["node_mean_ms"]))])
    return format_table(["readers", "median", "99th percentile", "mean inside the nodes"], rows)


def format_recovery(recovery: Figures, sick_node: Figures, outage: Figures) -> str:
    def format_failover(system: str) -> str:
        times = recovery["failover"][system]
        return f"median {format_ms(times['p50_ms'])}, at most {format_ms(times['max_ms'])}"

    restart = recovery["larger"]["restart"]
    sick = sick_node["verdict_ms"]
    rows = [
        ("the leader is killed", format_failover("tamga")),
        ("the same in etcd", format_failover("etcd")),
        ("the leader stops responding", format_failover("tamga-frozen")),
        (
            f"a node restarts with {restart['entries']:,} entries",
            f"median {format_ms(restart['after_kill_p50_ms'])} after a crash, at most {format_ms(restart['max_ms'])}",
        ),
        ("an empty node fetches and verifies them", format_time(recovery["larger"]["catch_up"]["seconds"])),
        (
            f"a verdict while one of five nodes is sick, at {sick_node['rate']} voters a second",
            f"median {format_ms(sick['p50'])}, at most {format_ms(sick['max'])}",
        ),
        (
            f"{outage['devices']:,} stations reconnect with {outage['kept']:,} records",
            f"{format_time(outage['delivered_s'])} until the last receipt",
        ),
    ]
    return format_table(["event", "time"], rows)


def format_jobs(commands: Figures, documents: Figures, inbox: Figures, parliament: Figures) -> str:
    def format_job(name: str, seconds: float, mib: float | None) -> list[str]:
        return [name, format_time(seconds), "" if mib is None else format_memory(mib)]

    roll = commands["roll_import"]
    table = commands["table_check"]
    paper = commands["paper_protocols"]
    mirror = parliament["mirror"]
    scans = f"storing {format_bytes(documents['disk_bytes'])} of scans on every node"
    site = f"a national mirror's first update: {format_bytes(mirror['bytes'])} in {mirror['files']:,} files"
    rows = [
        format_job(f"importing a roll of {roll['voters']:,} voters from CSV", roll["seconds"], roll["rss_mib"]),
        format_job(f"checking a table of {table['rows']:,} protocols", table["seconds"], table["rss_mib"]),
        format_job(f"entering {paper['protocols']:,} paper protocols", paper["seconds"], None),
        format_job(scans, documents["copied_s"], max(documents["rss_mib"])),
        format_job("an observers' inbox receives every station's copy", inbox["delivered_s"], inbox["rss_mib"]),
        format_job(site, mirror["seconds"], mirror["rss_mib"]),
    ]
    delay = (
        f"During the upload of scans, the median identification takes {format_ms(documents['loaded_ms']['p50'])} "
        f"instead of {format_ms(documents['baseline_ms']['p50'])}."
    )
    return f"{format_table(['job', 'time', 'peak memory'], rows)}\n\n{delay}"


def format_protocols(protocols: Figures) -> str:
    steps = {
        "define": "defining the election",
        "found": "founding it and starting three nodes",
        "publish": "importing and publishing the table",
        "repeat": "the same import again",
        "audit": "an audit with the result",
    }
    sizes = protocols["sizes"]
    rows = [[name, *(format_usage(size[step]) for size in sizes)] for step, name in steps.items()]
    rows.append(["peak memory of any node", *(format_memory(max(size["node_rss_mib"])) for size in sizes)])
    updates = {"first_update": "a mirror's first update", "next_update": "its update after ten more protocols"}
    rows += [[name, format_usage(protocols["mirror"][step]), ""] for step, name in updates.items()]
    return format_table(["step", *(f"{size['stations']:,} stations" for size in sizes)], rows)


def collect_figures(results: Results) -> dict[str, Figures]:
    """Returns the figures by part. A presidential election that was not measured has no rounds."""
    return {"president": {"rounds": []}, **{part: result["figures"] for part, result in results.items()}}


def format_headline(results: Results) -> str:
    figures = collect_figures(results)
    machine = next(iter(results.values()))["machine"]
    verdicts = figures["verdicts"]
    latency = verdicts["quiet"]["verdict_ms"]
    rates = [find_busiest(figures["throughput"], system)["writes_per_s"] for system in ("tamga", "etcd")]
    failover = figures["recovery"]["failover"]
    home = figures["readers"]["rows"][0]
    rows = [
        (
            f"verdict on a record, at {verdicts['rate']} records a second",
            f"{format_ms(latency['p50'])} (median), {format_ms(latency['p99'])} (99th percentile)",
        ),
        ("identifications a second", f"{format_number(rates[0])} (etcd: {format_number(rates[1])} writes)"),
        (
            "home pages a second from one node, during voting",
            f"{format_number(home['node']['per_s'])} (nginx: {format_number(home['nginx']['per_s'])})",
        ),
        (
            "next record after the leader is killed, or stops responding",
            f"{format_ms(failover['tamga']['p50_ms'], failover['tamga-frozen']['p50_ms'])} (medians)",
        ),
        ("a court's audit of a national election", format_usage(figures["parliament"]["rounds"][0]["audit"])),
        (
            "a node's peak memory in a national election",
            format_memory(find_peak_memory(figures["parliament"], figures["president"])),
        ),
    ]
    where = (
        f"At commit `{find_first_commit(results)}`, three nodes and their clients share {machine['cores']} cores of "
        f"one {machine['processor']}:"
    )
    return f"{textwrap.fill(where, 120)}\n\n{format_table(['quantity', 'result'], rows)}"


# The names of each function's parameters are the parts whose figures it shows.
TABLES: dict[str, Callable[..., str]] = {
    "limits": format_limits,
    "elections": format_elections,
    "throughput": format_throughput,
    "readers": format_readers,
    "results-site": format_results_site,
    "verdicts": format_verdicts,
    "recovery": format_recovery,
    "protocols": format_protocols,
    "jobs": format_jobs,
}


def list_parts(table: str) -> list[str]:
    return [name.replace("_", "-") for name in inspect.signature(TABLES[table]).parameters]


def format_tables(results: Results, is_complete: bool) -> dict[str, str]:
    """Returns the tables whose parts are among the results. Only a complete set has a machine and a headline."""
    figures = collect_figures(results)
    tables = {}
    try:
        for name, format_one in TABLES.items():
            if all(part in figures for part in list_parts(name)):
                tables[name] = format_one(*(figures[part] for part in list_parts(name)))
        if is_complete:
            tables |= {"machine": format_machine(results), "headline": format_headline(results)}
    except KeyError as error:
        raise BenchmarkError(f"A result lacks the field {error}. It may come from older programs.") from None
    return tables
