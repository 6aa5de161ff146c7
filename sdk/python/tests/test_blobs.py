"""Blobs. integration/tests/sdk/blobs_test.go kills a node during a put."""

import asyncio
import base64
import hashlib
import io
import os
import tempfile
from pathlib import Path
from unittest.mock import patch

import edri
from edri._internal.connection.io import finish
from harness import AsyncCase

CHUNK = 256 << 10


class Blobs(AsyncCase):
    def read(self, blob):
        return b"".join(self.client.read_blob(blob))

    def uploads(self):
        return int(finish(self.client._transport.call("Blobs/GetUsage", {})).get("uploads", 0))

    def file_with(self, content):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        path = Path(folder.name, "file")
        path.write_bytes(content)
        return path

    def test_each_size_arrives_whole(self):
        for size in 0, 1, CHUNK, CHUNK + 1, 4 * CHUNK, 5 * CHUNK + 7:
            content = os.urandom(size)
            blob = self.client.put_blob(content, name=self.name)
            want = edri.Blob(f"{self.name}/{hashlib.sha256(content).hexdigest()}", size, "application/octet-stream")
            self.assertEqual(blob, want)
            self.assertEqual(self.read(blob), content)

    async def test_each_source_gives_the_same_bytes(self):
        content = os.urandom(CHUNK + 1000)
        path = self.file_with(content)

        async def stream():
            yield content[:5]
            yield content[5:]

        def sources():
            return [bytearray(content), memoryview(content), path, io.BytesIO(content), iter([content[:9], b"", content[9:]])]

        reader = asyncio.StreamReader()
        reader.feed_data(content)
        reader.feed_eof()
        for i, source in enumerate(sources()):
            self.assertEqual(self.read(self.client.put_blob(source, name=f"{self.name}/sync/{i}")), content)
        for i, source in enumerate([*sources(), stream(), reader]):
            blob = await self.aio.put_blob(source, name=f"{self.name}/async/{i}", type="text/csv")
            self.assertEqual(blob.type, "text/csv")
            self.assertEqual(b"".join([piece async for piece in self.aio.read_blob(blob.id)]), content)
        with self.assertRaisesRegex(TypeError, "pass it to an AsyncClient"):
            self.client.put_blob(stream(), name=self.name)

    def test_a_deleted_blob_is_not_found(self):
        blob = self.client.put_blob(b"a", name=self.name)
        for _ in range(2):
            self.client.delete_blob(blob)
        with self.fails("not_found"):
            self.read(blob)

    def test_a_failed_put_leaves_nothing(self):
        def broken():
            yield bytes(CHUNK + 1)
            raise OSError("the source broke")

        before = self.uploads()
        with self.assertRaisesRegex(OSError, "the source broke"):
            self.client.put_blob(broken(), name=self.name)
        with self.assertRaisesRegex(TypeError, 'open the file with "rb"'):
            self.client.put_blob(io.StringIO("text"), name=self.name)
        with self.assertRaisesRegex(TypeError, "pathlib.Path"):
            self.client.put_blob("file.pdf", name=self.name)
        with self.assertRaisesRegex(TypeError, "pass a name"):
            self.client.put_blob(b"a")
        huge = self.file_with(b"")
        os.truncate(huge, (1 << 30) + 1)
        with self.fails("too_large"):
            self.client.put_blob(huge, name=self.name)
        self.assertEqual(self.uploads(), before)

    def test_each_call_may_lose_its_answer(self):
        for call in "Begin", "Write", "Finish", "Read":
            content = os.urandom(CHUNK + 1)
            client = self.faulty("Blobs/" + call, "lose,drop")
            self.assertEqual(b"".join(client.read_blob(client.put_blob([content], name=self.name))), content)

    def test_corrupt_bytes_are_an_error_before_the_last_piece(self):
        blob = self.client.put_blob(bytes(4 * CHUNK + 1), name=self.name)
        decode = base64.b64decode
        pieces = []
        with patch("base64.b64decode", lambda text: b"x" + decode(text)[1:]), self.fails("internal"):
            pieces.extend(self.client.read_blob(blob))
        self.assertEqual(len(pieces), 1)
