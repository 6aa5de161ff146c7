"""Tests workflows on virtual time, where a month passes at once. docs/python/testing.md is the manual."""

from __future__ import annotations

import asyncio
import json
import os
import shutil
import subprocess
import sysconfig
import threading
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from contextlib import ExitStack, closing
from datetime import datetime
from http.client import HTTPConnection
from typing import Any, TypeVar, cast

from ._app import App
from ._client import Client
from ._errors import Error
from ._internal.checks.options import checked
from ._internal.checks.releases import check_defaults
from ._internal.operations.delayed import test_clusters
from ._internal.values.duration import Seconds, in_seconds
from ._internal.workflows.definitions import Step, Workflow, milliseconds
from ._servers import Server
from ._values import Message, Run, decode_time

__all__ = ["Cluster", "execute"]

In = TypeVar("In")
Out = TypeVar("Out")


@checked
class Cluster:
    """A throw-away cluster in which an App works. Use it in a `with` statement.

    It replays each run after every turn, so code that is not deterministic is paused at once.
    Its clock jumps in sleep and result, while no step or handler runs.

    steps:   functions that run instead of some steps.
    timeout: how much real time each call may take.
    defaults: the oldest release whose behavior the program needs. It selects no behavior.
    """

    client: Client
    """Starts, signals and queries runs, and makes all other calls."""
    url: str

    def __init__(
        self,
        app: App,
        *,
        steps: Mapping[Step[..., Any], Callable[..., Any]] | None = None,
        timeout: Seconds = 60,
        defaults: str | None = None,
    ) -> None:
        check_defaults(defaults)
        self._app, self._steps, self._timeout = app, steps or {}, in_seconds(timeout)

    def __enter__(self) -> Cluster:  # noqa: PYI034
        with ExitStack() as stack:
            self.url = stack.enter_context(closing(_Process())).url
            test_clusters.append(self.url)
            stack.callback(test_clusters.remove, self.url)
            self._server = Server(self.url, None, None)
            servers = cast(Any, [self._server])  # unlike a URL, they take no credentials from the environment
            client = Client(servers, timeout=self._timeout, silence=list(self._app._scope.silence))
            self.client = stack.enter_context(client)
            self._start_app(stack)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def now(self) -> datetime:
        """Waits until all work rests, and returns the cluster's time."""
        return self._pass_time({})

    def sleep(self, seconds: Seconds) -> None:
        """Lets time pass, timer by timer. Returns when all work that was due is done."""
        self._pass_time({"ms": round(in_seconds(seconds) * 1000)})

    def result(self, run: Run[Out]) -> Out:
        """Lets time pass until a run has ended. Returns its result, or raises RunFailed.

        Raises Error if the run is paused, or if it waits for something that does not come, such as a signal.
        """
        self._pass_time({"run": run.id})
        result: Out = self.client.wait(run, timeout=self._timeout)
        return result

    def _start_app(self, stack: ExitStack) -> None:
        app = self._app
        before = dict(vars(app))
        stack.callback(_restore, app, before)
        app._servers = app._hosts = [self._server]
        vars(app).pop("client", None)
        app._check_middleware()
        app._async_for_all = []  # a plain function may stand in for an async step
        app._steps = {**app._steps, **{step.name: step._replaced(function) for step, function in self._steps.items()}}
        for step in app._steps.values():
            if step._receiver:
                step._receiver.instance = None  # each test may have its own
        ended: Future[None] = Future()
        loop = asyncio.new_event_loop()
        worker = app._new_worker(loop)
        ready = worker.connected

        def work() -> None:
            try:
                app._run(worker, loop)
                ended.set_result(None)
            except BaseException as error:  # noqa: BLE001
                ended.set_exception(error)
            ready.set()

        threading.Thread(target=work, name="edri-app", daemon=True).start()
        stack.callback(ended.result, self._timeout)
        stack.callback(worker.abort)
        if not ready.wait(self._timeout):
            raise TimeoutError(f"the App has not connected within {self._timeout} s")
        if ended.done():
            ended.result()

    def _pass_time(self, request: Message) -> datetime:
        body = json.dumps({**request, "timeoutMs": round(milliseconds(self._timeout) or 0)})
        with closing(HTTPConnection(*self._server.address)) as connection:
            connection.request("POST", "/v1/test/time", body, {"Content-Type": "application/json"})
            answer = json.loads(connection.getresponse().read())
        if "now" not in answer:
            raise Error(answer.get("code", "internal"), answer.get("message", ""))
        return decode_time(int(answer["now"]) * 1_000_000)


def execute(
    app: App,
    workflow: Workflow[In, Out],
    input: In | None = None,
    *,
    steps: Mapping[Step[..., Any], Callable[..., Any]] | None = None,
    defaults: str | None = None,
) -> Out:
    """Runs a workflow in a Cluster of its own, and returns its result.

    input: The workflow's argument.
    steps: Functions that run instead of some steps (mocks).
    defaults: The oldest release whose behavior the program needs. It selects no behavior.
    """
    with Cluster(app, steps=steps, defaults=defaults) as cluster:
        return cluster.result(cluster.client.start(workflow, cast(In, input)))


def _restore(app: App, attributes: dict[str, Any]) -> None:
    vars(app).clear()
    vars(app).update(attributes)


class _Process:
    """`edri workflow test-server`. It ends when its input closes, so it never outlives a killed test."""

    def __init__(self) -> None:
        command = [_find_binary(), "workflow", "test-server"]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        line = self._process.stdout.readline() if self._process.stdout else b""
        if not line.startswith(b"{"):
            self.close()
            raise RuntimeError(f"`{' '.join(command)}` has not started: its message is above")
        self.url: str = json.loads(line)["url"]

    def close(self) -> None:
        if os.name == "posix":
            self._process.terminate()  # a forked child may keep the input open
        self._process.communicate()


def _find_binary() -> str:
    folders = os.pathsep.join([sysconfig.get_path("scripts"), os.environ.get("PATH", "")])
    if binary := os.environ.get("EDRI_BINARY") or shutil.which("edri", path=folders):
        return binary
    raise FileNotFoundError("edri.testing needs the command edri: put it on PATH, or name it in EDRI_BINARY")
