"""Warnings have codes, which a program can silence."""

import re
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path
from unittest.mock import patch
from zoneinfo import ZoneInfo

import edri
from edri import flow
from edri._internal.host.link import _log
from edri._internal.values.encode import to_json
from on_node import LOSSY, Case, Declined, until, working

ZONED = datetime(2026, 1, 2, tzinfo=ZoneInfo("Europe/Berlin"))


class Warnings(Case):
    def setUp(self):
        super().setUp()
        silence = patch("edri._internal.warnings.scope.PROCESS.silence", frozenset())
        silence.start()
        self.addCleanup(silence.stop)

    @contextmanager
    def warns(self, *codes):
        with patch("edri._internal.warnings.warn._warned", set()), self.assertLogs("edri") as logs:
            flow.logger.info("assertLogs needs a line")
            yield
        self.assertEqual(sorted(re.findall(r"(?m) \[([a-z-]+)\]$", "\n".join(logs.output))), sorted(codes))

    def test_each_code_of_the_catalogue_is_used(self):
        files = [file for file in Path(edri.__file__).parent.rglob("*.py") if file.stem != "warning_codes"]
        source = "".join(file.read_text() for file in files)
        catalogue = (Path(__file__).resolve().parents[4] / "internal/base/warnings/catalogue").glob("*.yaml")
        codes = [code for file in catalogue for code in re.findall(r"code: (.*)\n +in: .*python", file.read_text())]
        self.assertIn("lossy-value", codes)
        self.assertEqual([code for code in codes if f'"{code}"' not in source], [])

    def test_a_client_silences_only_its_own_warnings_and_no_error(self):
        def use(client):
            client.put(self.name + "*", 1)
            next(client.watch(self.name + "*", start=1))
            client.read(reverse=True, start=1)

        silence = ["lossy-value", "literal-star", "no-such-code"]
        with self.warns("reverse-start", "reverse-start", "literal-star"), edri.Client(silence=silence) as quiet:
            use(quiet)
            use(self.client)
            self.assertRaises(ValueError, quiet.put, self.name, LOSSY)

    def test_any_silence_applies_to_values_that_are_built_outside_a_worker(self):
        with self.warns("changed-value"):
            to_json(ZONED)
        edri.App(silence=["changed-value"])
        with self.warns():
            to_json(ZONED)

    def test_an_app_silences_the_warnings_of_its_workflows_steps_and_handlers(self):
        def work(silence):
            app = edri.App(silence=silence)
            step = app.step("warn")(lambda: to_json(ZONED) and None)

            @app.workflow(self.name)
            async def code():
                flow.receive("ok").done()
                await step()

            @app.handler(self.name, stream=self.name)
            def handle(_):
                event = edri.Event("t", [])
                return [edri.Append(self.name + "-out", event), edri.Append(self.name + "-out", event)]

            self.client.append(self.name, edri.Event("t"))
            with working(app):
                self.client.wait(self.client.start(code), timeout=60)
                self.client.wait_handled(self.name)

        codes = "changed-value", "missing-await", "value-changed-later"
        with self.warns(*codes):
            work(())
        with self.warns():
            work(codes)

    def test_an_app_silences_the_warnings_of_its_host(self):
        entry = {"level": "warn", "message": "step does not stop", "fields": {"code": "step-does-not-stop"}}
        with self.warns("step-does-not-stop"):
            for silence in [], ["step-does-not-stop"]:
                _log(entry, edri.App(silence=silence)._scope)

    def test_a_declared_outcome_is_no_warning(self):
        app = edri.App()
        step = app.step("divide", retry=edri.RetryPolicy(non_retryable=[ZeroDivisionError]))(lambda: 1 / 0)
        code = app.workflow(self.name)(lambda: step().get())

        @app.handler(self.name, types=self.name)
        def handle(data: Declined):
            raise edri.Reject(data.reason)

        with self.assertLogs("edri") as logs, working(app) as worker:
            until(worker.connected.is_set)
            self.assertRaises(edri.RunFailed, self.client.wait, self.client.start(code), timeout=60)
            for data in Declined("no funds"), "does not fit":
                self.client.append(self.name, edri.Event(self.name, data))
                self.client.wait_handled(self.name)
        self.assertEqual([record.levelname for record in logs.records if record.exc_info], ["INFO", "INFO", "WARNING"])
