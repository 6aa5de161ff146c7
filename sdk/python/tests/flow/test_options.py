"""Passes values of wrong types to every public option. EDRI_TEST_SEED chooses the cases that also meet a worker."""

import inspect
import math
import os
import random
import re
import unittest
import uuid
from contextlib import suppress
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from enum import Enum
from typing import get_args
from unittest.mock import ANY, MagicMock

import edri
from edri import flow
from edri._internal.operations.failures import decode_problem
from edri._internal.operations.idempotency import digest
from edri.testing import Cluster
from playing import Player, cluster_with_rules
from reflection import all_options

Size = Enum("Size", {"large": "large"})
ID = uuid.UUID(int=4711)
NOON = datetime(2031, 2, 3, 12, tzinfo=timezone.utc)

# Each row has a value, and then what it may mean in other types. People pass the first rows on purpose.
NATURAL = [(4711, "4711"), (3.0, 3, "3"), (timedelta(minutes=1), 60.0), (Size.large, "large"), (ID, str(ID))]
OTHERS = [(2.5,), (Decimal(3), 3, "3"), ("3", 3), ("soon",), (True,), (False,), (None,), (math.nan,), (b"a",)]
OTHERS += [(NOON, NOON.isoformat()), (date(2031, 2, 3), "2031-02-03"), ([4711], ["4711"]), ([None],)]
OTHERS += [({"a": 4711}, {"a": "4711"}), ({"a": None},), ({"a": [1]},), (object(),), (lambda: None,)]

CASES = [(option, row) for option in all_options() for row in NATURAL + OTHERS]


def fault_of(option, row):
    value = row[0]
    meanings = [meant for meant in (*row, *([item] for item in row)) if option.fits(meant)]
    try:
        got = option.received(value)
    except TypeError as error:
        if not re.search(f"{option.name} of .*(: |so )pass ", str(error)):
            return f"has no remedy: {error}"
        is_natural = row in NATURAL and meanings and option.name not in ("servers", "tls", "token", "factor", "jitter")
        return f"is refused: {error}" if is_natural else None
    if value is None and option.is_optional:
        return None
    if re.search(r"\.(read|follow)", option.call) and option.name != "types" and type(value) in (float, bytes, Decimal, timedelta):
        return None if str(got) in map(str, row) else "has changed"  # a URL takes their str()
    if callable(value) and re.fullmatch(r"event|App\.(step|workflow|handler|tunnel)", option.call):
        return None  # a decorator explains its missing parentheses
    is_meant = option.fits(got) and (list(got) if isinstance(got, tuple) else got) in meanings
    return None if is_meant else f"arrives as {got!r}"


app = edri.App()


@app.step(retry=edri.RetryPolicy(attempts=1))
def effect(case=None):
    if case is not None:
        edri.attempt().commit(make(case, edri))


@app.workflow()
async def neighbour():
    await effect()
    return "done"


@app.workflow()
async def paid(order):
    return (await flow.next_event("paid", match={"/order": order})).data["order"]


def make(case, owner):
    option, row = CASES[case]
    args, kwargs = option.arguments(row[0])
    return getattr(owner, option.call.split(".")[-1])(*args, **kwargs)


IN_WORKER = {
    "flow": lambda case: make(case, flow),
    "Step": lambda case: make(case, effect)(),
    "RetryPolicy": lambda case: effect.with_(retry=make(case, edri))(),
    "Queue": lambda case: effect.with_(queue=make(case, edri))(),
    **{op.__name__: effect for op in get_args(edri.Op)},
}


@app.workflow()
async def odd(case: int):
    if inspect.isawaitable(made := IN_WORKER[CASES[case][0].call.split(".")[0]](case)):
        await made


class Options(unittest.TestCase):
    def test_each_option_takes_a_value_for_what_it_means_or_refuses_it_with_the_remedy(self):
        faults = [f"{o.call}({o.name}={row[0]!r}) {fault}" for o, row in CASES if (fault := fault_of(o, row))]
        self.assertFalse(len(faults), "\n".join(faults))
        self.assertGreater(len(CASES), 8000)

    def test_a_wrong_option_stops_at_most_its_own_run(self):
        seed = int(os.environ.get("EDRI_TEST_SEED", "1"))
        cases = [i for i, (option, _) in enumerate(CASES) if option.call.split(".")[0] in IN_WORKER]
        natural = [i for i in cases if CASES[i][1] in NATURAL and any(map(CASES[i][0].fits, CASES[i][1]))]
        draw = random.Random(seed).sample
        with self.subTest(seed=seed):
            with self.assertLogs("edri") as logs, Cluster(app) as cluster:
                for case in draw(cases, 100) + draw(natural, 100):
                    cluster.client.start(odd, case)
                cluster.now()
                self.assertEqual(cluster.result(cluster.client.start(neighbour)), "done")
            said = "\n".join(logs.output)
            self.assertRegex(said, r"test_options\.py:\d+: .*: pass ")
            self.assertFalse(re.findall(".*(?:has a wrong value|cannot unmarshal).*", said))

    def test_a_match_finds_the_event_that_it_means_or_pauses_its_run(self):
        orders = [4711, 12.0, 19.9, 1e-7, True, 2**70]
        with self.assertLogs("edri"), Cluster(app) as cluster:
            missing, *runs = [cluster.client.start(paid, order, id=i) for i, order in enumerate([None, *orders])]
            cluster.now()
            for order in ["", 1, *orders]:
                cluster.client.append(ID, edri.Event("paid", {"order": order}))
            self.assertEqual([cluster.result(run) for run in runs], orders)
            for _ in range(2):
                self.assertRaisesRegex(edri.Error, r"test_options\.py:\d+: .*/order in match", cluster.result, missing)
                cluster.client.resume(0)

    def test_a_read_takes_enums_as_types_and_options_as_they_were_stored(self):
        kinds = Enum("Kind", {"PAID": "order.paid"}, type=str)
        with Cluster(app) as cluster:
            positions = [cluster.client.append("s", edri.Event(kinds.PAID, i)).position for i in range(2)]
            for options, want in [
                ({"types": kinds.PAID}, [0, 1]),
                ({"types": [kinds.PAID, "other"]}, [0, 1]),
                ({"reverse": "1"}, [1, 0]),
                ({"reverse": "True"}, [1, 0]),
                ({"start": b"%d" % positions[1]}, [1]),
            ]:
                with self.subTest(options):
                    self.assertEqual([event.data for event in cluster.client.read("s", **options)], want)

    def test_a_replay_repeats_a_wait_that_an_earlier_sdk_has_let_pass(self):
        player = Player(paid.function)
        self.addCleanup(player.close)
        for marks in ({}, {"edri.values": 1}):
            commands = player.start(replay=True, marks=marks)
            self.assertEqual(commands, [{"op": "event", "name": "paid", "match": {"/order": None}}])

    def test_no_history_depends_on_the_refusal_of_a_mistake(self):
        async def code():
            with suppress(TypeError):
                await flow.next_event("paid", match=None)

        player = Player(code)
        self.addCleanup(player.close)
        self.assertIn("match of next_event is None", player.turn(start=player.begin(rules=7))[-1]["message"])
        commands = player.turn(start=player.begin(rules=7), replay=True, marks={"edri.values": 2})
        self.assertEqual(commands, [{"op": "event", "name": "paid"}])

    def test_a_problem_converts_its_fields_or_refuses_them(self):
        self.assertEqual(edri.Problem("404", 4711, ID).args, (404, "4711", str(ID), "about:blank"))
        self.assertRaisesRegex(TypeError, "status of Problem is 'gone': pass an int", edri.Problem, "gone", "x", None)
        self.assertEqual(decode_problem({"status": "gone", "detail": {"a": 1}}).args, (0, "", '{"a":1}', "about:blank"))

    def test_a_unit_test_may_build_effects_from_mocks(self):
        effect = edri.Append("s", edri.Event("a", 1, id="x", attributes={"subject": "b"}))
        self.assertEqual(effect, edri.Append("s", ANY))
        self.assertEqual(effect, edri.Append(ANY, edri.Event("a", 1, id=ANY, attributes={"subject": ANY})))
        self.assertEqual(edri.Respond(cookies=["a", "b"]), edri.Respond(cookies=ANY))
        delivery = MagicMock()
        self.assertIs(edri.Event("a", 1, id=delivery.effect_id).id, delivery.effect_id)

    def test_in_an_older_run_a_step_in_a_class_takes_self_as_an_argument(self):
        shop = edri.App()

        @dataclass
        class Cart:
            total: int

            @shop.step()
            def price(self):
                return self["total"]

        @shop.workflow()
        async def prices():
            return [await cart.price(cart) for cart in (Cart(3), Cart(4))]

        with self.assertLogs("edri"), cluster_with_rules(shop, 5) as cluster:
            self.assertEqual(cluster.result(cluster.client.start(prices)), [3, 4])

    def test_digests_are_those_of_earlier_sdks(self):
        ops = [edri.Put(ID, 1, None, "3"), edri.Delete(Size.large, expected=3.0), edri.Start("w", correlation=None, reuse="NEVER")]
        self.assertEqual(digest(ops, ""), "R4soxVPpEpmClkROi1wLw8X90w9+kmLBfcAQyJiMe/E=")
        ops = [edri.Start("w", id="r", conflict="use"), edri.Signal(edri.Run("r", 2), "s"), edri.CancelLater("e")]
        ops.append(edri.AppendLater("s", edri.Event("t", id="e"), delay=5))
        self.assertEqual(digest(ops, ""), "P28JXEuT/pqEqRiVNl/U2F6ys1uFGcGu0Q/YaZp56wE=")
