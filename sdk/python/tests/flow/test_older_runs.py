"""Runs that an earlier release has begun continue by their rules. EDRI_BINARY names the command edri."""

import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from unittest.mock import patch

import edri
from edri import flow
from on_node import LOSSY
from playing import CURRENT_RULES, OLDER_RULES, Player, brief, cluster_with_rules


def is_refused(call, *args, **options):
    try:
        call(*args, **options)
    except (ValueError, edri.Error):
        return True
    return False


class OlderRuns(unittest.TestCase):
    def test_only_an_older_run_may_lose_data(self):
        app = edri.App()

        @app.step()
        def probe():
            attempt = edri.attempt()
            with ThreadPoolExecutor() as threads:
                return list(threads.map(is_refused, [attempt.commit, attempt.heartbeat], [edri.Put("k", LOSSY), LOSSY]))

        async def lose():
            return LOSSY

        losing = app.step()(lose), app.step("plain")(lambda: LOSSY)

        @app.workflow()
        async def code():
            refused = await probe()
            for step in losing:
                try:
                    refused.append(not await step())
                except edri.Failure:
                    refused.append(True)
            return refused

        for rules in *OLDER_RULES, CURRENT_RULES:
            warned = patch("edri._internal.warnings.warn._warned", set())
            with self.subTest(rules), warned, self.assertLogs("edri") as logs, cluster_with_rules(app, rules) as cluster:
                self.assertEqual(cluster.result(cluster.client.start(code)), [rules == CURRENT_RULES] * 4)
                self.assertEqual("[lossy-value]" in str(logs.output), rules != CURRENT_RULES)

    def test_the_steps_of_an_older_run_and_their_clients_meet_the_current_errors(self):
        app = edri.App()

        @app.step()
        def probe():
            with edri.Client(cluster.url) as client:
                return [
                    is_refused(client.get, "k", bucket="missing"),
                    is_refused(client.put, "k", LOSSY),
                    is_refused(edri.Put, "k", 1, expected=None),
                ]

        @app.step()
        def reject():
            raise edri.Reject("no")

        @app.workflow()
        async def code():
            with suppress(edri.Failure):
                await reject()
            return await probe()

        for rules in OLDER_RULES:
            with self.subTest(rules), cluster_with_rules(app, rules) as cluster:
                self.assertEqual(cluster.result(cluster.client.start(code)), [True] * 3)

    def test_a_delayed_event_of_an_older_run_keeps_its_plain_id(self):
        app = edri.App()
        remind = app.step("remind")(lambda: edri.attempt().commit(edri.AppendLater("due", edri.Event("due", id="a"), delay=1)))
        code = app.workflow("it")(lambda: remind().get())
        for rules in *OLDER_RULES, CURRENT_RULES:
            with self.subTest(rules), cluster_with_rules(app, rules) as cluster:
                cluster.result(cluster.client.start(code))
                cluster.sleep(60)
                self.assertEqual([event.id == "a" for event in cluster.client.read("due")], [rules != CURRENT_RULES])

    def test_a_mistake_pauses_neither_an_older_run_nor_a_replay(self):
        step = edri.App().step("work")(lambda value=None: None)
        for mistake in (
            lambda: flow.next_event("paid", match={}),
            lambda: flow.next_event("paid", stream_prefix=""),
            lambda: step(LOSSY),
            lambda: step.with_(retry=edri.RetryPolicy(non_retryable={}))(),
        ):

            def plain(_, mistake=mistake):
                with suppress(ValueError):
                    mistake().get()

            async def code(_, mistake=mistake):
                with suppress(ValueError):
                    await mistake()

            for function in plain, code:
                player = Player(function)
                self.addCleanup(player.close)
                for rules, replay, pauses in (7, False, True), (7, True, False), (5, False, False):
                    commands = player.turn(start=player.begin(rules=rules), replay=replay)
                    self.assertEqual("crash" in brief(commands), pauses, commands)
                    self.assertNotIn("return", [command["op"] for command in commands])
