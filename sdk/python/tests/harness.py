"""The tests need the cluster of integration/tests/sdk/clients_test.go: go test ./integration/tests/sdk -run TestSDK/python"""

import asyncio
import logging
import os
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection
from itertools import islice

import edri
from edri._internal.connection.io import finish

PROXY = os.environ["EDRI_TEST_PROXY"]

logging.getLogger("edri").addHandler(logging.NullHandler())


def control(path):
    with closing(HTTPConnection(PROXY)) as connection:
        connection.request("POST", path)
        response = connection.getresponse()
        text = response.read().decode()
        assert response.status == 200, text
        return text


class Case(unittest.TestCase):
    def setUp(self):
        self.name = "t" + uuid.uuid4().hex  # for the streams, types, keys and subscriptions of this test
        self.client = self.connect()

    def connect(self, *servers, **options):
        client = edri.Client(servers, **options)
        self.addCleanup(client.close)
        return client

    def faulty(self, path, plan, *other_servers, timeout=30):
        """Returns a client with an open session, whose next calls of a path meet the planned faults."""
        client = self.connect("http://" + PROXY, *other_servers)
        client.put("opens-a-session", 1)
        client._transport.timeout = timeout  # a short one must not hit the call above
        control(f"/faults?path={path}&plan={plan}")
        self.addCleanup(lambda: self.assertEqual(control("/faults"), "", "unused faults"))
        return client

    def stored(self, procedure):
        """Returns the cluster's own description of the thing that has this test's name."""
        request = {"name": self.name, "consistency": "CONSISTENCY_LINEARIZABLE"}
        return finish(self.client._transport.call(procedure, request))

    def event(self, data=None, **options):
        return edri.Event(self.name, data, **options)

    def first(self, n, stream):
        with closing(self.client.follow(stream)) as events:
            return list(islice(events, n))

    @contextmanager
    def fails(self, code):
        with self.assertRaises(edri.Error) as caught:
            yield caught
        self.assertEqual(caught.exception.code, code, caught.exception)

    def consume(self, handler, client=None, ack_wait=None, **options):
        """Handles events of this test's type until the test ends."""
        self.client.subscribe(self.name, types=self.name, backoff=[0.01], ack_wait=ack_wait)
        stop = threading.Event()
        running = ThreadPoolExecutor().submit((client or self.client).consume, self.name, handler, stop=stop, **options)
        self.addCleanup(running.result)
        self.addCleanup(stop.set)


class AsyncCase(Case, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.aio = self.connect_async()

    def connect_async(self, *servers, **options):
        client = edri.AsyncClient(servers, **options)
        self.addAsyncCleanup(client.close)
        return client

    async def faulty_async(self, path, plan):
        client = self.connect_async("http://" + PROXY)
        await client.put("opens-a-session", 1)
        control(f"/faults?path={path}&plan={plan}")
        self.addCleanup(lambda: self.assertEqual(control("/faults"), "", "unused faults"))
        return client

    async def take(self, n, items):
        try:
            return [await asyncio.wait_for(items.__anext__(), 60) for _ in range(n)]
        finally:
            await items.aclose()

    def background(self, work):
        """Runs a coroutine until the test ends."""

        async def end():
            task.cancel()
            with suppress(asyncio.CancelledError):
                await task

        task = asyncio.ensure_future(work)
        self.addAsyncCleanup(end)
        return task
