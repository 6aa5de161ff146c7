"""Worker processes in their surroundings. EDRI_URL names a node, and EDRI_BINARY the command edri."""

import importlib.util
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import uuid
from contextlib import closing, suppress
from pathlib import Path

import edri

WORKER = Path(__file__).with_name("worker.py")
PATIENCE = 60


def until(condition):
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)
    return value


def needs(module):
    return unittest.skipUnless(importlib.util.find_spec(module), f"needs pip install {module}")


class Debugger:
    """Speaks the Debug Adapter Protocol, as an editor does."""

    def __init__(self, port):
        with socket.create_connection(("127.0.0.1", port), PATIENCE) as connection:
            self.file, self.seq = connection.makefile("rwb"), 0
        self.close = self.file.close

    def send(self, command, **arguments):
        self.seq += 1
        body = json.dumps({"seq": self.seq, "type": "request", "command": command, "arguments": arguments}).encode()
        self.file.write(b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
        self.file.flush()

    def event(self, name):
        while True:
            size = int(self.file.readline().partition(b":")[2])
            message = json.loads(self.file.read(size + 2))
            if message.get("event") == name:
                return message


class Case(unittest.TestCase):
    def setUp(self):
        self.name = "t" + uuid.uuid4().hex
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.addCleanup(lambda: print(f"{self.id()}:\n{self.log()}"))  # go test shows it after a failure
        shutil.copy(WORKER, self.folder)
        self.client = edri.Client()
        self.addCleanup(self.client.close)

    def launch(self, *arguments, connections=1, **environment):
        before = self.log().count("worker: connected")
        with open(self.folder / "log", "a") as log:
            process = subprocess.Popen(
                [sys.executable, *arguments],
                cwd=self.folder,
                env={**os.environ, **environment},
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                start_new_session=True,
                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # noqa: PLW1509 - a shell's job ignores it
            )
        self.addCleanup(self.end, process)
        self.logs("worker: connected", before + connections)
        return process

    def end(self, process):
        """Ends workers gracefully, so that the next test's runs do not wait for them."""
        (self.folder / (self.name + ".go")).touch()
        with suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, signal.SIGTERM)
            process.wait(10)
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.stdin.close()
        process.wait()

    def log(self):
        return (self.folder / "log").read_text() if (self.folder / "log").exists() else ""

    def logs(self, text, times=1):
        try:
            until(lambda: self.log().count(text) >= times)
        except AssertionError:
            self.fail(f"the log lacks {text!r}:\n{self.log()}")

    def result(self, workflow, input=None):
        return self.client.wait(self.client.start(workflow, input), timeout=PATIENCE)

    def begin_payment(self):
        run = self.client.start("payment", self.name, id=self.name)
        until((self.folder / (self.name + ".began")).exists)
        return run

    def end_payment(self, run):
        (self.folder / (self.name + ".go")).touch()
        self.client.wait(run, timeout=PATIENCE)
        self.assertEqual(len(list(self.client.read("paid/" + self.name))), 1)
        self.assertEqual(len((self.folder / (self.name + ".began")).read_text().split()), 1)

    def edri(self, *arguments, **environment):
        command, env = [os.environ["EDRI_BINARY"], *arguments], {**os.environ, **environment}
        options = {"capture_output": True, "text": True, "timeout": 2 * PATIENCE}
        return subprocess.run(command, cwd=self.folder, env=env, check=False, **options)

    def place(self, comment):
        lines = WORKER.read_text().splitlines()
        return f"worker.py:{next(i for i, line in enumerate(lines, 1) if line.endswith(comment))}"

    def is_paused_at(self, run, comment):
        self.addCleanup(self.edri, "workflow", "terminate", run.id)
        until(lambda: "paused" in self.edri("workflow", "show", run.id).stdout)
        self.assertIn(self.place(comment), self.edri("workflow", "show", run.id).stdout)


class Signals(Case):
    def stops_gracefully(self, how, number, code):
        worker = self.launch("worker.py", how)
        run = self.begin_payment()
        worker.send_signal(number)
        self.logs("worker: stopping")
        self.end_payment(run)
        self.assertEqual(worker.wait(PATIENCE), code, self.log())

    def test_sigterm_lets_a_step_finish(self):
        self.stops_gracefully("run", signal.SIGTERM, 0)

    def test_ctrl_c_lets_a_step_finish(self):
        self.stops_gracefully("run", signal.SIGINT, 0)

    def test_serve_lets_a_step_finish_and_raises_the_signal_again(self):
        self.stops_gracefully("serve", signal.SIGTERM, -signal.SIGTERM)

    def test_serve_lets_a_step_finish_at_ctrl_c(self):
        self.stops_gracefully("serve", signal.SIGINT, -signal.SIGINT)

    def test_a_second_signal_ends_the_worker_and_the_step_is_not_repeated(self):
        worker = self.launch("worker.py", "run")
        run = self.begin_payment()
        worker.send_signal(signal.SIGTERM)
        self.logs("worker: stopping")
        worker.send_signal(signal.SIGINT)
        self.assertEqual(worker.wait(PATIENCE), 130, self.log())
        self.launch("worker.py", "run")
        with self.assertRaises(edri.RunFailed) as failed:
            self.client.wait(run, timeout=PATIENCE)
        self.assertEqual(failed.exception.type, "edri.outcome_unknown")


class Faults(Case):
    def test_stuck_code_pauses_its_run_only(self):
        self.launch("worker.py", "run", STUCK_AFTER="5")
        self.is_paused_at(self.client.start("spins"), "the stuck line")
        large = "é" * 400_000
        self.assertEqual(self.result("echoes", large), large)

    def test_changed_code_is_found_by_check_and_pauses_its_run(self):
        worker = self.launch("worker.py", "run")
        run = self.client.start("changes")
        until(lambda: self.edri("workflow", "query", run.id, "waits").returncode == 0)
        self.end(worker)
        checked = self.edri("workflow", "check", "--", sys.executable, "worker.py", "run", CHANGED="yes")
        self.assertEqual(checked.returncode, 1, checked)
        self.assertIn(self.place("the changed line"), checked.stdout + checked.stderr)
        self.launch("worker.py", "run", CHANGED="yes")
        self.client.signal(run, "go")
        self.is_paused_at(run, "the changed line")


class Surroundings(Case):
    def test_a_pause_in_pdb_is_not_stuck_code(self):
        worker = self.launch("-u", "-c", "import pdb, worker; worker.app.run()", STUCK_AFTER="5", PYTHONBREAKPOINT="")
        run = self.client.start("debugged")
        self.logs("(Pdb)")
        time.sleep(7)  # longer than stuck_after, and than the silence that a host bears
        worker.stdin.write(b"import time; time.time()\ncontinue\n")
        worker.stdin.flush()
        self.assertEqual(self.client.wait(run, timeout=PATIENCE), "continued")
        self.assertEqual(self.log().count("worker: connected"), 1, self.log())

    @needs("debugpy")
    def test_a_pause_of_all_threads_in_debugpy_loses_nothing(self):
        listen = "import debugpy, worker; print('port', debugpy.listen(('127.0.0.1', 0))[1]); worker.app.run()"
        self.launch("-u", "-c", listen, STUCK_AFTER="5")
        with closing(Debugger(int(re.search("port ([0-9]+)", self.log())[1]))) as debugger:
            debugger.send("initialize", adapterID="test")
            debugger.send("attach", justMyCode=True)
            debugger.event("initialized")
            debugger.send("configurationDone")
            debugger.event("process")
            run = self.client.start("debugged")
            stopped = debugger.event("stopped")
            time.sleep(7)
            debugger.send("continue", threadId=stopped["body"]["threadId"])
            self.assertEqual(self.client.wait(run, timeout=PATIENCE), "continued")
        self.assertEqual(self.log().count("worker: connected"), 1, self.log())

    def test_workers_of_a_fork_server_and_children_of_steps(self):
        self.launch("worker.py", "fork", connections=2)
        self.end_payment(self.begin_payment())
        self.assertEqual(self.result("forks"), -signal.SIGTERM)

    @needs("gunicorn")
    @needs("uvicorn")
    def test_gunicorn_with_preload_restarts_its_workers(self):
        options = "--preload", "--workers=2", "--worker-class=uvicorn.workers.UvicornWorker", "--bind=unix:web.socket"
        server = self.launch("-m", "gunicorn", *options, "worker:web", connections=2)
        run = self.begin_payment()
        server.send_signal(signal.SIGHUP)
        self.logs("worker: stopping", 2)
        self.end_payment(run)
        self.assertEqual(self.result("echoes", 7), 7)

    @needs("uvicorn")
    def test_the_reloader_of_uvicorn_lets_a_step_finish(self):
        self.launch("-m", "uvicorn", "--reload", "--uds=web.socket", "worker:web")
        run = self.begin_payment()

        def reloads():
            with open(self.folder / "worker.py", "a") as source:
                source.write("\n")
            time.sleep(0.5)
            return "worker: stopping" in self.log()

        until(reloads)
        self.end_payment(run)
        self.logs("worker: connected", 2)
        self.assertEqual(self.result("echoes", 7), 7)
