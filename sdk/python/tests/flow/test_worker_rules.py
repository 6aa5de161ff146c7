"""The rules that keep a worker's handlers, starts and queues safe."""

import threading
from contextlib import suppress

import edri
from edri import flow
from on_node import LOSSY, Case, until, working


def lose(_):
    return [edri.Put("lost", LOSSY)]


async def lose_async(_):
    return lose(None)


class Workers(Case):
    def test_a_decorator_refuses_a_mistake(self):
        self.assertRaisesRegex(ValueError, "record_input of step", edri.App().step, record_input="yes")
        self.assertRaisesRegex(ValueError, "types of handler is empty", edri.App().handler, "h", types=[])

    def test_a_lossy_effect_makes_a_dead_letter_on_the_loop_on_threads_and_in_processes(self):
        position = self.client.append(self.name, edri.Event("t")).position
        app = edri.App()
        for i, (handler, processes) in enumerate([(lose_async, 0), (lose, 0), (lose, 1)]):
            app.handler(f"{self.name}-{i}", stream=self.name, types=edri.ANY, processes=processes)(handler)
        with working(app) as worker:
            until(worker.connected.is_set)
            for name in app._handlers:
                self.assertEqual(self.client.wait_handled(name), [position], name)

    def test_a_lossy_effect_of_a_consumer_makes_a_dead_letter(self):
        position = self.client.append(self.name, edri.Event("t")).position
        stop = threading.Event()
        self.client.subscribe(self.name, stream=self.name)
        self.client.consume(self.name, lambda _: stop.set() or lose(None), stop=stop)
        self.assertEqual(self.client.wait_handled(self.name), [position])

    def test_no_effect_or_spawn_uses_a_run_of_another_workflow(self):
        _, other = self.open_run()
        start = edri.Start(other, id=self.name, conflict="use", signal=("go", None))
        position = self.client.append(self.name, edri.Event("t")).position

        app, name = edri.App(), self.name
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
            joined = self.client.wait(self.client.start(code), timeout=60)
            if self.client.wait_handled(name) != [position]:
                joined.append("handler")
            with suppress(edri.Error, edri.Problem), self.client.open_tunnel(edri.Event(name)) as tunnel:
                tunnel.wait()
                joined.append("tunnel")
        self.assertEqual(joined, [])

    def queue_app(self, **limits):
        app = edri.App()
        app.queue(self.name, **limits)
        app.workflow(self.name)(lambda: None)
        return app

    def deploy(self, **limits):
        with working(self.queue_app(**limits)) as worker:
            until(worker.connected.is_set)
        return {name: n for name, n in self.client.describe_queue(self.name).limits.items() if name in ("at_once", "rate")}

    def test_the_limits_of_queues_apply_when_a_worker_starts(self):
        self.assertEqual(self.deploy(at_once=4, rate=9), {"at_once": 4, "rate": 9})
        self.assertEqual(self.deploy(at_once=1), {"at_once": 1})
        self.assertEqual(self.deploy(), {"at_once": 1})
        self.client.set_queue(self.name, at_once=20)
        self.assertEqual(self.deploy(at_once=3, rate=2), {"at_once": 20, "rate": 2})

    def test_a_reconnect_leaves_the_limits_of_a_later_deploy(self):
        with working(self.queue_app(at_once=4)) as worker:
            until(worker.connected.is_set)
            self.deploy(at_once=1)
            worker.connected.clear()
            worker._link._socket.interrupt()
            until(worker.connected.is_set)
        self.assertEqual(self.client.describe_queue(self.name).limits["at_once"], 1)

    def test_the_limits_apply_again_after_a_restore(self):
        with working(self.queue_app(at_once=4)) as worker:
            until(worker.connected.is_set)
            self.deploy(at_once=1)
            worker._link._epoch = "before the restore"
            worker._link._socket.interrupt()
            until(lambda: self.client.describe_queue(self.name).limits["at_once"] == 4)

    def test_a_queue_has_one_set_of_limits(self):
        app = self.queue_app(at_once=4)
        app.step(queue=edri.Queue(self.name, at_once=2))
        self.assertRaisesRegex(ValueError, "different limits", app._new_worker, None)
