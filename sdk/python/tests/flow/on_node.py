"""The base of the tests that use the node that EDRI_URL names."""

import asyncio
import logging
import threading
import time
import unittest
import uuid
from contextlib import contextmanager
from dataclasses import dataclass

import edri
from edri._internal.connection.io import finish

logging.getLogger("edri").addHandler(logging.NullHandler())


@dataclass
class Declined:
    reason: str


@dataclass
class Fraud(Declined):
    score: int


@dataclass
class Verdict:
    outcome: Declined


LOSSY = Verdict(Fraud("stolen", 99))


def until(find):
    deadline = time.monotonic() + 60
    while not (found := find()):
        assert time.monotonic() < deadline, "the condition has not come true"
        time.sleep(0.02)
    return found


@contextmanager
def working(app):
    loop = asyncio.new_event_loop()
    worker = app._new_worker(loop)
    thread = threading.Thread(target=app._run, args=(worker, loop))
    thread.start()
    try:
        yield worker
    finally:
        app.stop()
        thread.join()


class Case(unittest.TestCase):
    def setUp(self):
        self.name = "t" + uuid.uuid4().hex
        self.client = edri.Client()
        self.addCleanup(self.client.close)

    def stored(self, procedure, **request):
        return finish(self.client._transport.call(procedure, request))

    def open_run(self):
        """Opens a run with this test's name as its id. Returns its workflow and another workflow."""
        first, second = (edri.App().workflow(self.name + suffix)(lambda: None) for suffix in "ab")
        self.client.start(first, id=self.name)
        self.client.start(second)
        return first, second
