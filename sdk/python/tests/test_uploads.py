"""Files of requests. The test plays the gateway; docs/web/sdk-uploads.md is tested with a real one."""

import base64
import hashlib
import os

import edri
from test_app import AppCase


def read_slowly(delivery: edri.Delivery):
    """Takes longer than a timeout of one second. If the machine stalls, another attempt follows."""
    with edri.Client() as client:
        for _ in range(11):
            list(client.read_upload(delivery, delivery.event.data))
            if delivery.lost.wait(0.2):
                raise TimeoutError
    return [edri.Append(delivery.event.stream + "/out", edri.Event("read"))]


class Uploads(AppCase):
    async def offer(self, content):
        piece = {}
        while True:
            wish = await self.aio._transport.call("Files/Offer", {"stream": "s", "key": self.name, **piece}, wait=5)
            data = content[int(wish.get("offset", 0)) :][: wish.get("length", 0)]
            piece = {"id": wish.get("id"), "data": base64.b64encode(data).decode()}

    async def test_each_piece_starts_the_timeout_anew(self):
        self.consume(read_slowly, timeout=1)
        again = {"backoff": [0.1], "max_deliver": 100}
        self.app.handler(self.name + "/1", types=self.name, timeout=1, processes=1, **again)(read_slowly)
        await self.serve()
        self.background(self.offer(b"a"))
        file = edri.Upload("a", "text/plain", 1, hashlib.sha256(b"a").hexdigest())
        await self.aio.append(self.name, self.event(file, attributes={"httpfiles": self.name}))
        await self.done(2)

    async def test_a_file_arrives_whole_or_is_an_error(self):
        content = os.urandom((1 << 20) + 5)
        client = self.faulty("Files/Read", "pass,lose")

        @self.app.handler(self.name + "/1", types=self.name)
        def store(file: edri.Upload, delivery: edri.Delivery):
            got = b""
            try:
                for piece in client.read_upload(delivery, file):
                    got += piece
            except (edri.Error, edri.Reject) as error:
                return {"whole": len(got) == len(content), "error": str(error)}
            return {"whole": got == content}

        async def upload(sha256, **attributes):
            event = self.event(edri.Upload("a", "text/plain", len(content), sha256), attributes=attributes)
            return (await self.aio.call(event)).data

        await self.serve()
        self.background(self.offer(content))
        digest = hashlib.sha256(content).hexdigest()
        self.assertEqual(await upload(digest, httpfiles=self.name), {"whole": True})
        self.assertRegex(str(await upload("0" * 64, httpfiles=self.name)), "False.*SHA-256")
        self.assertRegex(str(await upload(digest)), "not uploaded with this request")
