"""Random programs get a cancel at each point. They fail at the latest at their end, and must undo each booking once."""

import asyncio
import hashlib
import itertools
import os
import random
import sys
import unittest
from collections import Counter
from contextlib import AsyncExitStack, asynccontextmanager

import edri
from edri import flow
from playing import Player, brief

# Histories depend on the commands of the first seeds, on each version of Python.
DIGEST = "4cc1c84894616271"
FROZEN = 20
SEEDS = 300 if os.environ.get("EDRI_SOAK") else FROZEN

LEAVES = ["book", "book", "book", "task", "child", "sleep", "signal"]
BRANCHES = ["series", "gather", "gather", "race", "timeout", "finally", "with", "protected", "catch", "shield"]
UNLOCKS = ["by task", "by gather", "by wait", *["by group"] * (sys.version_info >= (3, 11))]

enter = edri.App().step("enter")(lambda name, amount: None)


def plan(rng, kinds, name="p", depth=3):
    if depth == 0:
        return rng.choice(LEAVES), name, []
    return rng.choice(kinds), name, [plan(rng, kinds, f"{name}.{i}", depth - 1) for i in range(2)]


@asynccontextmanager
async def locked(name):
    await enter(name, 1)
    try:
        yield
    finally:
        await enter(name, -1)


async def unlock_in_task(kind, name):
    async def unlock():
        await asyncio.sleep(1)
        await enter(name, -1)
        await flow.sleep(1)
        await enter(name, -1)

    if kind == "by task":
        await asyncio.create_task(unlock())
    elif kind == "by gather":
        await asyncio.gather(unlock())
    elif kind == "by wait":
        await asyncio.wait([asyncio.create_task(unlock())])
    else:
        async with asyncio.TaskGroup() as group:
            group.create_task(unlock())


async def series(parts):
    for part in parts:
        await run(*part)


async def run(kind, name, parts):
    if kind in ("book", "task", "child"):
        work = flow.child("enter", {"name": name, "amount": 1}, on_close="cancel") if kind == "child" else enter(name, 1)
        await (asyncio.create_task(work) if kind == "task" else work)
        flow.compensate(enter, name, -1)
    elif kind == "sleep":
        await asyncio.sleep(1)
    elif kind == "signal":
        await flow.receive("never", timeout=2)
    elif kind == "gather":
        await asyncio.gather(*(run(*part) for part in parts))
    elif kind == "group":
        async with asyncio.TaskGroup() as group:
            group.create_task(run(*parts[0]))
            await run(*parts[1])
    elif kind == "race":
        await flow.first(*(asyncio.create_task(run(*part)) for part in parts))
    elif kind == "timeout":
        await asyncio.wait_for(series(parts), 3)
    elif kind == "shield":
        await asyncio.shield(series(parts))
    elif kind == "finally":
        await enter(name, 2)
        try:
            await series(parts)
        finally:
            await asyncio.wait_for(enter(name, -1), 600)
            await enter(name, -1)
    elif kind in UNLOCKS:
        await enter(name, 2)
        async with AsyncExitStack() as stack:
            stack.push_async_callback(unlock_in_task, kind, name)
            await series(parts)
    elif kind == "with":
        async with locked(name):
            await series(parts)
    elif kind == "protected":
        with flow.without_cancel():
            await enter(name, 1)
            await asyncio.sleep(1)
            await enter(name, -1)
        await series(parts)
    elif kind == "catch":
        try:
            await run(*parts[0])
        except (edri.Failure, asyncio.TimeoutError):
            await run(*parts[1])
    else:
        await series(parts)


async def workflow(program):
    await run(*program)
    await enter("last", 0)
    raise edri.Failure("full", "no room")


def play(player, program, seed, cancel_at):
    """Stands for the host. Returns the balances that are not 0, and the commands."""
    rng, books, log, waiting, asked = random.Random(seed), Counter(), [], {}, set()
    commands, numbers = player.turn(start=player.begin(program, rules=5)), itertools.count(1)
    for point in itertools.count():
        log += brief(c for c in commands if c["op"] != "cancel" or c["seq"] not in asked)  # a second one is not recorded
        for command in commands:
            assert command["op"] != "crash", command["stack"]
            if command["op"] == "fail":
                books.update(c["value"]["name"] for c in waiting.values() if "value" in c)  # they may still succeed
                player.send("drop")
                return {name: balance for name, balance in books.items() if balance}, log
            if command["op"] in ("step", "child", "timer"):
                waiting[next(numbers)] = command
            elif command["op"] == "cancel":
                asked.add(command["seq"])
        if point == cancel_at:
            log.append("<cancel>")
            commands = player.cancel()
            continue
        seq = rng.choice([n for n, c in waiting.items() if "value" in c or (n not in asked and c["ms"] < 60_000)])
        entry, error = waiting.pop(seq).get("value"), None
        if seq in asked and (entry["amount"] < 0 or rng.random() < 0.4):
            error = "edri.canceled"
        elif entry and entry["amount"] > 0 and rng.random() < 0.1:
            error = "full"
        elif entry:
            books[entry["name"]] += entry["amount"]
        log.append(f"<{seq} {error}>")
        commands = player.news(seq, error=error)


class Model(unittest.TestCase):
    def check(self, kinds, seeds):
        player, digest = Player(workflow), hashlib.sha256()
        self.addCleanup(player.close)
        for seed in range(seeds):
            program = plan(random.Random(seed), kinds)
            for point in itertools.count():
                balances, log = play(player, program, seed, point)
                self.assertEqual(balances, {}, (seed, program, log))
                if seed < FROZEN:
                    digest.update(str(log).encode())
                if "<cancel>" not in log:
                    break
                after = log[log.index("<cancel>") :]
                self.assertNotIn("enter last 0", after, ("the cancel is lost", seed, program, log))
        return digest.hexdigest()[:16]

    def test_each_booking_is_undone_once(self):
        self.assertEqual(self.check(BRANCHES, SEEDS), DIGEST)

    @unittest.skipIf(sys.version_info < (3, 11), "has no TaskGroup")
    def test_each_booking_is_undone_once_in_groups(self):
        self.check([*BRANCHES, "group", "group", "group"], SEEDS // 2)

    def test_cleanup_may_use_tasks_and_sleeps(self):
        self.check([*BRANCHES, *UNLOCKS * 3], SEEDS // 5)
