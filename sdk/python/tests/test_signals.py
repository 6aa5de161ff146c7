import os
import signal
import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

import edri
from harness import Case

PROGRAM = """
import os, sys, time
import edri

def handle(delivery: edri.Delivery):
    print("began", flush=True)
    with edri.Client() as client:
        next(client.follow(sys.argv[1] + "/go"))
    return [edri.Put(sys.argv[1], delivery.attempt)]

if __name__ == "__main__":
    name, how = sys.argv[1:]
    if how == "consume":
        edri.Client().consume(name, handle, timeout=3600)
    app = edri.App(grace=600)
    app.handler(name, types=name, timeout=3600, processes=int(how == "process"))(handle)
    app.run()
"""


class Signals(Case):
    def begin(self, how):
        """Starts a program in a group of its own, and waits until its handler runs."""
        self.name += "x"
        self.client.subscribe(self.name, types=self.name)
        self.client.append(self.name, self.event())
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        script = Path(folder.name, "program.py")
        script.write_text(PROGRAM)
        process = subprocess.Popen(
            [sys.executable, script, self.name, how],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env={**os.environ, "PYTHONPATH": str(Path(edri.__file__).parent.parent)},
            start_new_session=True,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # noqa: PLW1509 (a parent may ignore it)
        )
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        self.assertEqual(process.stdout.readline(), b"began\n")
        return process

    def test_a_signal_lets_the_handler_finish(self):
        for how, number in (("consume", signal.SIGTERM), ("thread", signal.SIGINT), ("process", signal.SIGTERM)):
            with self.subTest(how):
                process = self.begin(how)
                os.killpg(process.pid, number)
                self.client.append(self.name + "/go", edri.Event("go"))
                _, errors = process.communicate(timeout=60)
                self.assertEqual((process.returncode, self.client.get(self.name).value), (0, 1), errors)

    def test_a_second_signal_ends_the_program(self):
        for how, number in (("consume", signal.SIGINT), ("process", signal.SIGTERM)):
            with self.subTest(how):
                process = self.begin(how)
                for _ in range(600):  # two signals that come together count as one
                    os.kill(process.pid, number)
                    with suppress(subprocess.TimeoutExpired):
                        process.communicate(timeout=0.1)  # waits for its children too
                        break
                self.assertNotIn(process.returncode, (0, None))
                self.assertIsNone(self.client.get(self.name))
