"""The library behind `simulations/benchmark.py`. It needs Linux, and only Python's standard library.

| module | purpose |
|---|---|
| `cli` | the command line, and the order of the steps |
| `parts` | the list of parts, with their programs, tools and sizes |
| `readers`, `elections`, `faults`, `commands`, `cometbft` | the parts that are more than one program's JSON report |
| `connections`, `wan_election`, `desk` | the part on slow connections; its election; the steps of a station's day |
| `wan`, `packets` | hosts in network namespaces, and the slow lines between them |
| `builds` | compares several builds, for `simulations/compare-builds.py` |
| `bench`, `day`, `web` | child processes; a simulated election day; wrk and nginx |
| `programs` | builds or finds what the parts run |
| `machine`, `source` | identify the hardware and the code, and refuse a busy machine or uncommitted changes |
| `results` | stores each part's figures, and refuses a set that does not belong together |
| `tables`, `page` | format the figures, and put them between the markers of the Markdown files |

Run the tests from `simulations/`, with `python3 -m unittest benchmarks.test_benchmarks`.
"""
