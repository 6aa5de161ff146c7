"""Runs a recipe of docs/guides/events/read-models.md many times, and kills each run one line later in its main loop.

Usage: kill_each_line.py RECIPE LINES STATEMENT. The statement is repeated meanwhile, so that the recipe has work.
"""

import os
import signal
import sys
import time
from pathlib import Path

import edri  # noqa: F401 (loaded once for all runs)
import psycopg

path, lines, statement = sys.argv[1:]
source = Path(path).read_text()
loop = source.splitlines().index("while True:") + 1
code = compile(source, path, "exec")


def live(left):
    previous = 0

    def trace(frame, event, _):
        nonlocal left, previous
        if frame.f_code is not code:
            return None
        if event == "line" and loop < frame.f_lineno != previous:
            previous = frame.f_lineno
            left -= 1
        if left < 0:
            os.kill(os.getpid(), signal.SIGKILL)
        return trace

    sys.settrace(trace)
    exec(code, {})  # noqa: S102


db = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
for count in range(int(lines)):
    db.execute(statement)
    child = os.fork()
    if child == 0:
        live(count)
    ended = 0
    while not ended:
        time.sleep(0.03)
        db.execute(statement)
        ended, status = os.waitpid(child, os.WNOHANG)
    if status != signal.SIGKILL:
        sys.exit(f"{path} ended by itself within {count} lines")
