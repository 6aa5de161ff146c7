"""Random workflows get random news. Their commands must be the same on each version of Python, for ever."""

import asyncio
import hashlib
import os
import random
import unittest

import edri
from edri import flow
from playing import Player, brief

# Histories depend on these commands. If a change of the SDK changes the digest, that change breaks running workflows.
DIGEST = "1d705fbaa810876a"
SEEDS = int(os.environ.get("EDRI_TEST_SEEDS", "150"))

step = edri.App().step("step")(lambda name: None)

LEAVES = ["step", "step", "step", "sleep", "signal", "until", "timed step", "put", "get", "many", "limited", "set", "event", "late"]
BRANCHES = ["series", "series", "gather", "wait", "race", "completed", "timed", "spawn", "shield", "lock", "catch"]


def plan(rng, depth):
    if depth == 0 or rng.random() < 0.15:
        return rng.choice(LEAVES), []
    return rng.choice(BRANCHES), [plan(rng, depth - 1) for _ in range(rng.randint(2, 3))]


async def workflow(seed):
    lock, queue, steps, background = asyncio.Lock(), asyncio.Queue(), [], []
    limit, event = asyncio.Semaphore(2), asyncio.Event()

    async def leaf(kind, name):
        if kind == "step":
            steps.append(await step(name))
            flow.compensate(step, "undo" + name)
        elif kind == "sleep":
            await asyncio.sleep(len(name))
        elif kind == "signal":
            await flow.receive("go", timeout=60)
        elif kind == "until":
            await flow.until(lambda: len(steps) % 2, timeout=70)
        elif kind == "timed step":
            await asyncio.wait_for(step(name), 80)
        elif kind == "many":
            done, _ = await asyncio.wait([step(f"{name}:{i}") for i in range(6)], timeout=85)
            await step(name + str([future._number for future in done]))
        elif kind == "limited":
            async with limit:
                await step(name)
            await step(name + "+")
        elif kind == "set":
            event.set()
            event.clear()
        elif kind == "event":
            await asyncio.wait_for(event.wait(), 95)
        elif kind == "late":
            both = step(name + "a"), step(name + "b")
            await asyncio.wait(both)
            await asyncio.gather(*both)
        elif kind == "put":
            queue.put_nowait(name)
        else:
            await step(await asyncio.wait_for(queue.get(), 90))

    async def series(parts):
        for part in parts:
            await part()

    async def run(node, name):
        kind, children = node
        parts = [lambda child=child, i=i: run(child, f"{name}.{i}") for i, child in enumerate(children)]
        if not parts:
            await leaf(kind, name)
        elif kind == "series":
            await series(parts)
        elif kind == "gather":
            await asyncio.gather(*(part() for part in parts), return_exceptions=True)
        elif kind in ("wait", "race"):
            tasks = [asyncio.create_task(part()) for part in parts]
            when = asyncio.FIRST_COMPLETED if kind == "race" else asyncio.ALL_COMPLETED
            done, pending = await asyncio.wait(tasks, timeout=100, return_when=when)
            for task in pending:
                task.cancel()
            await step(name + str([tasks.index(task) for task in done]))
        elif kind == "completed":
            for i, next in enumerate(asyncio.as_completed([asyncio.create_task(part()) for part in parts])):
                await next
                await step(f"{name}/{i}")
        elif kind == "timed":
            await asyncio.wait_for(series(parts), 110)
        elif kind == "spawn":
            background.append(asyncio.create_task(parts[0]()))
            await series(parts[1:])
        elif kind == "shield":
            await asyncio.shield(series(parts))
        elif kind == "lock":
            async with lock:
                await series(parts)
        else:
            try:
                await series(parts[1:])
            except (edri.Failure, asyncio.TimeoutError):
                await parts[0]()

    await run(plan(random.Random(seed), 4), "")


def commands_of(player, seed):
    rng, log, waiting, asked, seq = random.Random(seed), [], {}, set(), 0
    commands, canceled = player.start(seed), False
    for _ in range(60):
        log += [*brief(commands), "clock" if {"op": "clock"} in commands else "--"]
        for command in commands:
            if command["op"] in ("step", "timer"):
                seq += 1
                waiting[seq] = command["op"]
            elif command["op"] == "cancel":
                asked.add(command["seq"])
                if waiting[command["seq"]] == "timer":
                    del waiting[command["seq"]]
            elif command["op"] in ("return", "fail", "crash"):
                assert command["op"] != "crash", command["stack"]
                return log
        player.now += 1013
        luck = rng.random()
        if luck < 0.02 and not canceled:
            log.append("<cancel>")
            commands, canceled = player.cancel(), True
        elif luck < 0.15 or not waiting:
            log.append("<signal>")
            commands = player.signal("go")
        else:
            ended = rng.choices(list(waiting), [6 if op == "step" else 1 for op in waiting.values()])[0]
            error = "edri.canceled" if ended in asked and luck < 0.6 else "failed" if luck > 0.95 else None
            error = error if waiting.pop(ended) == "step" else None
            log.append(f"<{ended} {error}>")
            commands = player.news(ended, error=error)
    return log


class Order(unittest.TestCase):
    def test_the_order_of_commands_is_frozen(self):
        player = Player(workflow)
        self.addCleanup(player.close)
        text = "".join(f"{seed} {line}\n" for seed in range(SEEDS) for line in commands_of(player, seed))
        if path := os.environ.get("EDRI_TEST_COMMANDS"):  # to compare two versions
            with open(path, "w") as file:
                file.write(text)
        self.assertEqual(hashlib.sha256(text.encode()).hexdigest()[:16], DIGEST)
