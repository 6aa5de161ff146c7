"""Plays turns on a copy without a host, and begins runs with the rules of earlier releases."""

import json
from contextlib import contextmanager
from queue import SimpleQueue
from unittest.mock import patch

import edri
from edri._internal.host.app_parts import Outbox, Wire
from edri._internal.workflows.copies import Copies
from edri.testing import Cluster

NOW = 1_798_270_420_771
OLDER_RULES = 1, 2, 5
CURRENT_RULES = 7


@contextmanager
def cluster_with_rules(app, rules):
    """Gives a test cluster that begins each run with these replay rules."""
    with patch.dict("os.environ", EDRI_TEST_REPLAY_RULES=str(rules)), Cluster(app) as cluster:
        yield cluster


class Player:
    """Stands for the host of one copy. Each call returns the commands of the answer."""

    def __init__(self, function, stuck_after=10, app=None):
        app = app or edri.App()
        app.workflow("it")(function)
        self.wire = Wire(None, SimpleQueue().put)
        self.wire.outbox = Outbox()
        self.copies = Copies(app._workflows, app._steps, stuck_after)
        self.copies.start(self.wire)
        self.copies.hello()
        self.now, self.copy = NOW, 0

    def close(self):
        self.copies.disconnected()
        self.copies.close()
        self.copies._thread.join()

    def send(self, kind, /, **fields):
        self.copies.receive(kind, {"copy": self.copy, **fields})

    def lines(self, timeout=60):
        return [json.loads(line) for line in self.wire.outbox.take(timeout).splitlines()]

    def turn(self, **fields):
        self.send("turn", now=self.now, **fields)
        self.answers = [line["did"] for line in self.lines()]
        return [command for did in self.answers for command in did["do"]]

    def begin(self, input=None, **more):
        self.copy += 1
        if more.get("rules") == CURRENT_RULES:
            more["defaults"] = "0.7"
        return {"workflow": "it", "version": 1, "id": "r", "seed": "81", "position": "12", "input": input, **more}

    def start(self, input=None, **fields):
        return self.turn(start=self.begin(input), **fields)

    def news(self, seq, value=None, error=None):
        return self.turn(news=[{"seq": seq, "error": {"type": error}} if error else {"seq": seq, "value": value}])

    def signal(self, name, input=None):
        return self.turn(signals=[{"name": name, "input": input}])

    def cancel(self):
        return self.turn(news=[{"cancel": {}}])

    def look(self, kind, name, input=None):
        self.send("look", kind=kind, name=name, input=input)
        return self.lines()[0]["did"]


def brief(commands):
    """Returns commands as texts, without those that only say what the code has read."""
    texts = []
    for c in commands:
        if c["op"] == "step":
            texts.append(" ".join([c["name"], *map(str, c["value"].values())]))
        elif c["op"] == "fail":
            texts.append("fail " + c["error"]["type"])
        elif c["op"] not in ("peek", "clock"):
            texts.append(" ".join([c["op"], *(str(c[f]) for f in ("seq", "ms", "name", "value") if f in c)]))
    return texts
