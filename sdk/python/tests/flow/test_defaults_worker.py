"""The differences of 0.7 in workflows, steps and handlers."""

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import edri
from edri import flow
from edri.testing import Cluster, execute
from playing import Player, brief
from versions import LOSSY, Case, until, working

UNCHECKED = edri.Put("unchecked", 1, expected=None)
DOUBTFUL = edri.RetryPolicy(non_retryable={})


def unchecked(_):
    return [UNCHECKED]


async def unchecked_async(_):
    return [UNCHECKED]


def is_refused(call, *args):
    try:
        call(*args)
    except ValueError:
        return True
    return False


class Workers(Case):
    def probing_app(self, version):
        """Its workflow returns which of the steps' mistakes were refused."""
        app = edri.App(defaults=version)

        @app.step()
        def probe():
            attempt = edri.attempt()
            self.old.commit(edri.Put(self.name, LOSSY, expected=None))
            with ThreadPoolExecutor() as threads:
                return list(threads.map(is_refused, [attempt.commit, attempt.heartbeat], [UNCHECKED, LOSSY]))

        async def lose():
            return LOSSY

        losing = app.step()(lose), app.step("plain")(lambda: LOSSY)

        @app.workflow(self.name)
        async def code():
            await flow.sleep(0.001)
            await flow.receive("go")
            refused = await probe()
            for step in losing:
                try:
                    refused.append(not await step())
                except edri.Failure:
                    refused.append(True)
            return refused

        return app, code

    def test_steps_follow_their_run_and_not_their_worker(self):
        for first, second in ("0.7", None), (None, "0.7"):
            with self.subTest(first):
                app, code = self.probing_app(first)
                with working(app):
                    run = self.old.start(code)
                    until(lambda run=run: len(list(self.old.history(run))) > 1)
                with working(self.probing_app(second)[0]):
                    self.old.signal(run, "go")
                    self.assertEqual(self.old.wait(run, timeout=60), [first == "0.7"] * 4)

    def reading_app(self, version):
        """Its workflow returns whether app.client and a declared client refuse to read a missing bucket."""
        app = edri.App(defaults=version)

        @app.step()
        async def own():
            with suppress(edri.Error):
                return bool(await app.client.get("k", bucket="missing"))
            return True

        @app.step()
        def declared():
            with suppress(edri.Error):
                return bool(self.new.get("k", bucket="missing"))
            return True

        @app.workflow(self.name)
        async def code():
            await flow.sleep(0.001)
            await flow.receive("go")
            return [await own(), await declared()]

        return app, code

    def test_a_client_that_shares_the_declaration_follows_the_run_of_a_step(self):
        for first, second, want in (None, "0.7", [False, False]), ("0.7", None, [True, True]), (None, None, [False, True]):
            with self.subTest(first=first, second=second):
                app, code = self.reading_app(first)
                with working(app):
                    run = self.old.start(code)
                    until(lambda run=run: len(list(self.old.history(run))) > 1)
                with working(self.reading_app(second)[0]):
                    self.old.signal(run, "go")
                    self.assertEqual(self.old.wait(run, timeout=60), want)

    def test_a_value_with_a_mistake_has_only_its_fields(self):
        self.assertEqual(edri.Put(**vars(UNCHECKED)), UNCHECKED)

    def test_a_mistake_pauses_a_run_of_the_new_defaults_but_no_replay(self):
        step = edri.App().step("work")(lambda value=None: None)
        for mistake in (
            lambda: flow.next_event("paid", match={}),
            lambda: flow.next_event("paid", stream_prefix=""),
            lambda: step(LOSSY),
            step.with_(retry=DOUBTFUL),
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
                for version, replay, pauses in ("0.7", False, True), ("0.7", True, False), (None, False, False):
                    commands = player.turn(start=player.begin(rules=5, defaults=version), replay=replay)
                    self.assertEqual("crash" in brief(commands), pauses, commands)

    def test_a_decorator_refuses_a_mistake(self):
        for code, declare in (
            ("doubtful-option", lambda app: app.step(retry=DOUBTFUL)),
            ("empty-value", lambda app: app.handler("h", types=[])),
        ):
            with self.refused(code):
                declare(edri.App(defaults="0.7"))
            undeclared = edri.App()
            declare(undeclared)
            with self.refused(code):
                Cluster(undeclared, defaults="0.7")

    def test_handlers_follow_their_app_on_the_loop_on_threads_and_in_processes(self):
        position = self.old.append(self.name, edri.Event("t")).position
        for version in "0.7", None:
            app = edri.App(defaults=version)
            for i, (handler, processes) in enumerate([(unchecked_async, 0), (unchecked, 0), (unchecked, 1)]):
                app.handler(f"{self.name}-{version}-{i}", stream=self.name, types=edri.ANY, processes=processes)(handler)
            with working(app) as worker:
                until(worker.connected.is_set)
                for name in app._handlers:
                    self.assertEqual(self.old.wait_handled(name), [position] if version else [], name)

    def test_a_consumer_follows_its_client(self):
        position = self.old.append(self.name, edri.Event("t")).position
        for client, dead in (self.new, [position]), (self.old, []):
            stop = threading.Event()
            client.subscribe(self.name, stream=self.name)
            client.consume(self.name, lambda _, stop=stop: stop.set() or [UNCHECKED], stop=stop)
            self.assertEqual(client.wait_handled(self.name), dead)
            client.unsubscribe(self.name)

    def test_no_effect_or_spawn_uses_a_run_of_another_workflow(self):
        _, other = self.open_run()
        start = edri.Start(other, id=self.name, conflict="use", signal=("go", None))
        position = self.old.append(self.name, edri.Event("t")).position

        def check(version):
            app, name = edri.App(defaults=version), f"{self.name}-{version}"
            app.handler(name, stream=self.name, max_deliver=1)(lambda _: start)
            commit = app.step("commit", retry=edri.RetryPolicy(attempts=1))(lambda: edri.attempt().commit(start))

            @app.tunnel(name + "-tunnel", types=name, max_deliver=1)
            async def serve(_):
                return start

            @app.workflow(name)
            async def code():
                joined = []
                with suppress(edri.Failure):
                    await commit()
                    joined.append("step")
                with suppress(edri.Failure):
                    await flow.spawn(other, id=self.name, conflict="use")
                    joined.append("spawn")
                return joined

            with working(app):
                joined = self.old.wait(self.old.start(code), timeout=60)
                if self.old.wait_handled(name) != [position]:
                    joined.append("handler")
                with suppress(edri.Error, edri.Problem), self.old.open_tunnel(edri.Event(name)) as tunnel:
                    tunnel.wait()
                    joined.append("tunnel")
            return joined

        self.assertEqual(check(None), ["step", "spawn", "handler", "tunnel"])
        self.assertEqual(check("0.7"), [])

    def queue_app(self, version, **limits):
        app = edri.App(defaults=version)
        app.queue(self.name, **limits)
        app.workflow(self.name)(lambda: None)
        return app

    def deploy(self, version, **limits):
        with working(self.queue_app(version, **limits)) as worker:
            until(worker.connected.is_set)
        return {name: n for name, n in self.old.describe_queue(self.name).limits.items() if name in ("at_once", "rate")}

    def test_the_limits_of_queues_apply_when_a_worker_starts(self):
        self.assertEqual(self.deploy("0.7", at_once=4, rate=9), {"at_once": 4, "rate": 9})
        self.assertEqual(self.deploy("0.7", at_once=1), {"at_once": 1})
        self.assertEqual(self.deploy(None, at_once=2), {"at_once": 1})
        self.assertEqual(self.deploy("0.7"), {"at_once": 1})
        self.old.set_queue(self.name, at_once=20)
        self.assertEqual(self.deploy("0.7", at_once=3, rate=2), {"at_once": 20, "rate": 2})

    def test_a_reconnect_leaves_the_limits_of_a_later_deploy(self):
        with working(self.queue_app("0.7", at_once=4)) as worker:
            until(worker.connected.is_set)
            self.deploy("0.7", at_once=1)
            worker.connected.clear()
            worker._link._socket.interrupt()
            until(worker.connected.is_set)
        self.assertEqual(self.old.describe_queue(self.name).limits["at_once"], 1)

    def test_the_limits_apply_again_after_a_restore(self):
        with working(self.queue_app("0.7", at_once=4)) as worker:
            until(worker.connected.is_set)
            self.deploy("0.7", at_once=1)
            worker._link._epoch = "before the restore"
            worker._link._socket.interrupt()
            until(lambda: self.old.describe_queue(self.name).limits["at_once"] == 4)

    def test_a_queue_has_one_set_of_limits(self):
        app = self.queue_app("0.7", at_once=4)
        app.step(queue=edri.Queue(self.name, at_once=2))
        self.assertRaisesRegex(ValueError, "different limits", app._new_worker, None)

    def test_the_test_helpers_and_the_client_share_the_declaration_of_the_app(self):
        declared, undeclared = edri.App(defaults="0.7"), edri.App()
        declared.workflow("it")(lambda: None)
        code = undeclared.workflow("it")(lambda: LOSSY)
        self.assertRaisesRegex(ValueError, "the App declares", Cluster, declared, defaults="0.6")
        with Cluster(declared) as cluster:
            for client in cluster.client, declared.client:
                with self.refused("empty-value"):
                    client.read("")
        self.assertRaisesRegex(edri.Error, "lossy-value", execute, undeclared, code, defaults="0.7")
        self.assertEqual(execute(undeclared, code)["outcome"]["score"], 99)
