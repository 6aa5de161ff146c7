"""A cancel waits until a task has left cleanup code: `finally`, the exit of a `with`, or an `except` that raises.

runtime/interpreter.py finds that code.
"""

CHANGE = "edri.cleanup"
GRACE_MS = 60_000
"""How long a cancel waits for the timers of cleanup code."""
