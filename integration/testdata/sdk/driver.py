"""Makes the call that its arguments name, for sdk_driver_test.go. driver.mjs does the same in TypeScript."""

import logging
import sys
import threading

import edri

logging.basicConfig(stream=sys.stdout, format="warning: %(message)s")
call, name, *more = sys.argv[1:]

with edri.Client(timeout=20) as client:
    if call == "read":
        for i, event in enumerate(client.read(name, reverse="reverse" in more)):
            print(event.revision, flush=True)
            if i == 0 and "pause" in more:
                sys.stdin.readline()
    elif call == "follow":
        for event in client.follow(name):
            print(event.revision, flush=True)
            if event.type == "last":
                break
    elif call == "get":
        entry = client.get(name)
        print(entry and entry.value)
    elif call == "subscribe":
        client.subscribe(name, types=more[1:] or edri.ANY, ordering_key="stream", max_deliver=int(more[0]))
    elif call == "copy":
        stop = threading.Event()

        def copy(delivery: edri.Delivery) -> list[edri.Op]:
            if delivery.event.type == "last":
                stop.set()
            return [edri.Append(name + "/consumed", edri.Event("copy", delivery.event.data))]

        for event in client.read(name):
            client.append(name + "/read", edri.Event("copy", event.data))
        client.subscribe(name, stream_prefix=name, types=["odd", "last"], ordering_key="stream", max_deliver=1)
        client.consume(name, copy, stop=stop)
    elif call == "oversize":
        stop = threading.Event()
        large = b"x" * 900_000

        def oversize(delivery: edri.Delivery) -> list[edri.Op]:
            if delivery.event.type == "last":
                stop.set()
                return []
            return [edri.Append("large", edri.Event("large", large))] * 4

        client.subscribe(name, stream_prefix=name, ordering_key="stream", max_deliver=1)
        client.consume(name, oversize, stop=stop)
    elif call == "fail":
        try:
            edri.Client(timeout=4).append(name, edri.Event("t"))
        except edri.Error as error:
            print(error)
