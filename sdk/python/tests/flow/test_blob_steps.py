"""Blobs in a test cluster. EDRI_BINARY names the command edri."""

from __future__ import annotations

import asyncio
import queue
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import edri
from edri import testing

app = edri.App()


@app.step()
def render(size: int) -> edri.Blob:
    return edri.attempt().client.put_blob(b"x" * size, type="text/plain")


@app.step()
async def shout(text: edri.Blob) -> list[edri.Blob]:
    pieces = (piece.upper() async for piece in app.client.read_blob(text))
    return [await app.client.put_blob(pieces, type=text.type, with_run=edri.attempt().run)]


@app.workflow()
async def report(size: int) -> edri.Blob:
    text = await render(size)
    [loud] = await shout(text)
    assert type(text) is type(loud) is edri.Blob
    return loud


news: queue.Queue[str] = queue.Queue()


@app.step()
def put_late(when: str) -> None:
    def until_canceled() -> Iterator[bytes]:
        yield bytes(256 << 10)
        news.put("waits")
        edri.attempt().canceled.wait(60)

    try:
        data = until_canceled() if when == "during" else list(until_canceled())
        put = edri.attempt().client.put_blob
        if when == "thread":
            with ThreadPoolExecutor() as threads:
                news.put(threads.submit(put, data, name="customer/c-3/late").result().id)
        else:
            news.put(put(data).id)
    except asyncio.CancelledError:
        news.put("canceled")


@app.step()
async def put_late_async() -> None:
    with suppress(asyncio.CancelledError):
        news.put("waits")
        await asyncio.sleep(60)
    try:
        news.put((await app.client.put_blob(b"late")).id)
    except asyncio.CancelledError:
        news.put("canceled")


@app.workflow()
async def late(when: str) -> None:
    await (put_late_async() if when == "async" else put_late(when))


class BlobSteps(unittest.TestCase):
    def test_a_step_returns_a_blob_and_the_next_reads_it(self) -> None:
        with testing.Cluster(app) as cluster:
            blob = cluster.result(cluster.client.start(report, 4 << 20, id="customer/c-3/report"))
            self.assertRegex(blob.id, "^customer/c-3/report/[0-9a-f]{64}$")
            self.assertEqual((blob.size, blob.type), (4 << 20, "text/plain"))
            self.assertEqual(b"".join(cluster.client.read_blob(blob)), b"X" * (4 << 20))

    def test_a_canceled_attempt_stores_no_blob(self) -> None:
        with testing.Cluster(app) as cluster:
            for when in ("before", "during", "async", "thread"):
                with self.subTest(when):
                    run = cluster.client.start(late, when, id=f"customer/c-3/{when}")
                    self.assertEqual(news.get(timeout=60), "waits")
                    cluster.client.terminate(run)
                    self.assertEqual(news.get(timeout=60), "canceled")
            self.assertEqual(cluster.client.show_owner("customer/c-3").counts.blobs, 0)

    def test_a_ttl_passes_on_virtual_time(self) -> None:
        with testing.Cluster(app) as cluster:
            blob = cluster.client.put_blob(b"a", name="draft", ttl=3600)
            cluster.sleep(3500)
            self.assertEqual(list(cluster.client.read_blob(blob)), [b"a"])
            cluster.sleep(200)
            with self.assertRaisesRegex(edri.Error, "not_found"):
                list(cluster.client.read_blob(blob))
