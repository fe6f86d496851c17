"""The offices of an election, founded as in docs/guides/deployment.md."""

import html
import random
import socket
from collections.abc import Callable
from contextlib import ExitStack, suppress
from datetime import datetime, timedelta

from benchmarks.bench import BenchmarkError, Figures

from . import plan
from .machine import Machine, map_in_parallel
from .office import Console, Office, find_code, match_step

SERVER_PORTS = 11
CENTRAL_COMMISSION = 4
SECOND_OFFICER = dict.fromkeys(["second", "second-again"], "six random words for the second officer")


def find_port_range(count: int) -> int:
    """Returns the first of `count` free ports in a row, below those that the system hands out itself."""
    for first in random.sample(range(24_000, 32_000, 100), 80):
        with suppress(OSError), ExitStack() as stack:
            for port in range(first, first + count):
                stack.enter_context(socket.create_server(("127.0.0.1", port)))
            return first
    raise BenchmarkError(f"found no {count} free ports in a row")


class Deployment:
    def __init__(self, add_machine: Callable[[str], Machine]) -> None:
        """Invites every party, and founds the election."""
        self.add_machine = add_machine
        names = [*(f"server-{name}" for name in plan.ORGANISATIONS), "registry"]
        first = find_port_range(len(names) * SERVER_PORTS + 1)
        self.ports = {name: first + index * SERVER_PORTS for index, name in enumerate(names)}
        self.inbox_port = first + len(names) * SERVER_PORTS
        self.host = Office(add_machine("server-cec"))
        self.host.pages.post("", {"commission": "cec"} | self.describe_address("server-cec"))
        for name in plan.ORGANISATIONS[1:]:
            self.host.pages.post("", {"invite": "organisation", "organisation": name})
        self.servers = {
            name: self.host if name == "cec" else self.admit(f"server-{name}") for name in plan.ORGANISATIONS
        }
        self.offices = {name: self.admit(f"office-{name}") for name in plan.ORGANISATIONS}
        self.registry = self.invite("registry")
        self.holders = [self.invite(f"holder-{name}") for name in plan.HOLDERS]
        self.define()
        self.district = self.invite(self.host.pages.wait_for_match("", r'value="(district-\d+)">[^<]*Ленинская')[1])
        self.genesis = self.found()

    def describe_address(self, party: str) -> Figures:
        return {"host": "127.0.0.1", "port": self.ports[party]} if party in self.ports else {}

    def locate_node(self, organisation: str) -> str:
        return f"http://127.0.0.1:{self.ports[f'server-{organisation}'] + 2}"

    def locate_admin(self, organisation: str) -> str:
        return f"http://127.0.0.1:{self.ports[f'server-{organisation}'] + 3}"

    def invite(self, party: str) -> Office:
        self.host.pages.post("", {"invite": "party", "party": party})
        return self.admit(party)

    def admit(self, party: str) -> Office:
        invitation = self.host.pages.wait_for_match("", f'data-party="{party}".*?<code class="large">([^<]*)')[1]
        office = Office(self.add_machine(party))
        office.pages.post("", {"invitation": invitation} | self.describe_address(party))
        return office

    def define(self) -> None:
        """Defines an election whose regular hours are over. An act extends them, so nothing waits for the clock."""
        for name, office in self.offices.items():
            office.take("keys", dict.fromkeys(["ky", "ru", "en"], name))
        commission = self.offices["cec"]
        rules = html.unescape(commission.pages.wait_for_match("", 'name="rules"[^>]*>([^<]*)')[1])
        rules = rules.replace("checkpoint_interval_ms = 1000", "checkpoint_interval_ms = 200")
        closes = plan.find_last_minute()
        fields: Figures = {"day": f"{closes:%F}", "opens": "00:00", "closes": f"{closes:%R}", "rules": rules}
        fields |= {"decree": b"Decree\n", "number": 1, "date": f"{closes:%F}", "origin": "president.example.org"}
        fields |= {"ky": "Президентти шайлоо", "ru": "Выборы Президента", "en": "Election of the President"}
        fields |= {"candidates": plan.CANDIDATES_TABLE, "stations": plan.STATIONS_TABLE, "members": plan.MEMBERS_TABLE}
        commission.take("define", fields)

    def found(self) -> str:
        """Signs the genesis record, starts the nodes and submits the definition. Returns the genesis digest."""

        def make_card(name: str) -> None:
            self.offices[name].take("card", {"code": find_code(self.servers[name].take("node"))})

        map_in_parallel(make_card, plan.ORGANISATIONS)
        pattern = match_step("sign", "due") + ".*?((?:[0-9a-f]{4} ){15}[0-9a-f]{4})</pre>"
        genesis = self.offices["cec"].pages.wait_for_match("", pattern)[1]
        map_in_parallel(lambda office: office.take("sign", {"id": genesis}), self.offices.values())
        others = [*self.servers.values(), self.registry, self.district, *self.holders]
        map_in_parallel(lambda office: office.take("pin", {"id": genesis}), others)
        map_in_parallel(lambda server: server.take("start"), self.servers.values())
        self.offices["cec"].take("submit")
        return genesis.replace(" ", "")

    def open_console(self, organisation: str) -> Console:
        return Console(self.offices[organisation])

    def request_key(self, owner: Office) -> str:
        """Creates an office's key, and returns the value that selects it in the commission's console."""
        fingerprint = find_code(owner.take("key"))
        return self.open_console("cec").pages.wait_for_match("/requests", rf'value="(\w+)"[^>]*> {fingerprint}')[1]

    def prepare(self) -> None:
        """Appoints the holders, submits the roll, and starts the registry and the enrolment service."""
        central, university, observers = map(self.open_console, plan.HOLDERS)
        central.record("/requests", {"key": self.request_key(self.registry), "with": "university"}, university)
        keys = map_in_parallel(self.request_key, self.holders)
        central.record("/requests", {"key": keys, "threshold": 2}, university, observers)
        map_in_parallel(lambda holder: holder.give_order("locked", "unlock", "test"), self.holders)
        map_in_parallel(lambda holder: holder.give_order("test", "test", "waiting"), self.holders)
        self.registry.take("import", SECOND_OFFICER | {"pin": "ПИН", "station": "УИК", "table": plan.VOTERS_TABLE})
        self.registry.take("roll")
        self.registry.take("serve", SECOND_OFFICER)
        self.host.pages.wait_for_match("", 'id="enrolment-1"(?:(?!without-registry|</section>).)*<form')
        self.host.take("enrolment")
        done = 'class="done" id="step-registry-service"|id="step-registry-service" class="done"'
        central.pages.wait_for_match("/next", done)

    def record_act(self, kind: str, number: int, fields: Figures) -> None:
        act = {"date": f"{datetime.now(plan.BISHKEK):%F}", "issuer": CENTRAL_COMMISSION, "final": "yes", "text": "Act"}
        self.open_console("cec").record(f"/acts/new/{kind}", act | {"number": number} | fields)

    def start_voting(self) -> None:
        self.open_console("cec").seal("roll")
        until = datetime.now(plan.BISHKEK) + timedelta(hours=2)
        self.record_act("extend", 1, {"territory": "all", "until": f"{until:%F %R}"})

    def end_voting(self) -> None:
        extension = self.open_console("cec").pages.wait_for_match("/acts/new/cancel", r'value="(whole-\w+)"')[1]
        self.record_act("cancel", 2, {"act": extension})
