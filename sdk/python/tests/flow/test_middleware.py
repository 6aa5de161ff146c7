"""Middleware around steps and handlers. EDRI_BINARY names the command edri."""

import contextvars
import logging
import os
import threading
import unittest
from contextlib import suppress

import edri
from edri import flow, testing

ONCE = edri.RetryPolicy(attempts=1)
scope = contextvars.ContextVar("scope", default=None)
logging.getLogger("edri").addHandler(logging.NullHandler())


def place():
    return [os.getpid(), threading.get_ident()]


def set_scope(work):
    token = scope.set([work.name, work.event.type, place()])
    yield
    scope.reset(token)


def plain_handler(_):
    name, type, where = scope.get()
    return [name, type, where == place()]


async def async_handler(data):
    return plain_handler(data)


def generator_handler(data):
    yield edri.Respond(plain_handler(data))


async def async_generator_handler(data):
    yield edri.Respond(plain_handler(data))


class Middleware(unittest.TestCase):
    def test_wraps_steps_in_order_with_the_inherited_memo(self):
        app, seen = edri.App(inherit=["tenant"]), []

        @app.around
        def outer(work):
            seen.append((work.name, work.run, work.memo))
            scope.set(place())
            yield
            seen.append("outer ends")

        @app.around
        async def inner(work):
            seen.append("inner")
            yield
            seen.append("inner ends")

        @app.step()
        def plain():
            seen.append(scope.get() == place())

        @app.step()
        async def awaiting():
            seen.append(edri.attempt().memo)

        @app.workflow()
        async def job(is_child):
            await (awaiting() if is_child else plain())
            if not is_child:
                await flow.child(job, True, id="child")

        memo, inherited = {"tenant": "acme", "other": 1}, {"tenant": "acme"}
        with self.assertLogs("edri") as logs, testing.Cluster(app) as cluster:
            cluster.result(cluster.client.start(job, False, id="parent", memo=memo))
        self.assertIn("async middleware inner cannot wrap step plain", "".join(logs.output))
        self.assertEqual(seen[:3], [("plain", "parent", memo), True, "outer ends"])
        self.assertEqual(seen[3:], [("awaiting", "child", inherited), "inner", inherited, "inner ends", "outer ends"])

    def test_cannot_hide_an_error_or_skip_the_step(self):
        app = edri.App()

        def misbehave(how):
            if how == "skips":
                return
            with suppress(KeyError):
                yield
            if how == "repeats":
                yield
            if how == "raises":
                raise OSError

        @app.around
        def plain_middleware(work):
            yield from misbehave(work.run if work.name == "plain" else "swallows")

        @app.around(only_async=True)
        async def async_middleware(work):
            for _ in misbehave(work.run):
                with suppress(KeyError):
                    yield

        @app.step(retry=ONCE)
        def plain(fails):
            return {False: "ok"}[fails]

        @app.step(retry=ONCE)
        async def awaiting(fails):
            return plain.function(fails)

        @app.workflow()
        async def job():
            outcomes = []
            for call in plain(False), plain(True), awaiting(False), awaiting(True):
                try:
                    outcomes.append(await call)
                except edri.Failure as failure:
                    outcomes.append(failure.type)
            return outcomes

        with testing.Cluster(app) as cluster:
            for how, want in {
                "swallows": ["ok", "KeyError"],
                "raises": ["OSError", "KeyError"],
                "repeats": ["RuntimeError", "KeyError"],
                "skips": ["RuntimeError", "RuntimeError"],
            }.items():
                self.assertEqual(cluster.result(cluster.client.start(job, id=how)), 2 * want, how)

    def test_wraps_each_kind_of_handler_on_its_thread(self):
        app = edri.App()
        handlers = {f.__name__: f for f in (plain_handler, async_handler, generator_handler, async_generator_handler)}
        for name, function in handlers.items():
            app.handler(name, types=name + ".asked")(function)
        app.handler("process", types="process.asked", processes=1)(plain_handler)

        @app.tunnel("tunnel", types="opened")
        async def serve(data, tunnel):
            await tunnel.send(plain_handler(data))

        app.around(set_scope)
        with testing.Cluster(app) as cluster:
            for name in *handlers, "process":
                self.assertEqual(cluster.client.call(edri.Event(name + ".asked")).data, [name, name + ".asked", True])
            with cluster.client.open_tunnel(edri.Event("opened")) as tunnel:
                self.assertEqual(list(tunnel), [["tunnel", "opened", True]])
            self.assertRaisesRegex(RuntimeError, "running already", app.around, set_scope)

    def test_an_app_refuses_work_that_an_async_middleware_would_skip(self):
        async def check_tenant(work):
            yield

        for kind in "step", "handler":
            app = edri.App()
            app.around(check_tenant)
            app.handler("awaiting", types="asked")(async_handler)
            (app.step("plain") if kind == "step" else app.handler("plain", types="asked"))(plain_handler)
            self.assertRaisesRegex(TypeError, f"check_tenant cannot wrap {kind} plain.*only_async", app.run)
        self.assertRaisesRegex(TypeError, "async def", edri.App().around, set_scope, only_async=True)

    def test_only_async_skips_plain_work(self):
        app = edri.App()

        @app.around(only_async=True)
        async def set_async_scope(work):
            scope.set(work.name)
            yield

        async def awaiting(_):
            return [scope.get()]

        app.handler("plain", types="plain")(lambda _: [scope.get()])
        app.handler("awaiting", types="awaiting")(awaiting)
        with testing.Cluster(app) as cluster:
            self.assertEqual([cluster.client.call(edri.Event(name)).data for name in ("plain", "awaiting")], [[None], ["awaiting"]])

    def test_a_plain_mock_may_replace_an_async_step(self):
        app = edri.App()
        step = app.step("charge")(async_handler)

        @app.around
        async def check_tenant(work):
            yield

        @app.workflow()
        async def job():
            return await step(1)

        self.assertEqual(testing.execute(app, job, steps={step: lambda data: "mocked"}), "mocked")

    def test_must_be_a_generator(self):
        self.assertRaisesRegex(TypeError, "yields once", edri.App().around, lambda work: None)
