"""Values that a program has pickled with an earlier release still load."""

import subprocess
import sys
import unittest
from pathlib import Path

# The public values of 0.6.0, with the modules that its pickles name.
RELEASED = {
    "_calls_keys": "Change",
    "_calls_queues": "QueueInfo QueueKey",
    "_calls_repair": "RepairPreview",
    "_calls_runs": "RunInfo",
    "_calls_uploads": "Upload",
    "_define": "Queue RetryPolicy",
    "_effects": "Delivery Reject Retry",
    "_errors": "Error Failure OutcomeUnknown Problem RunFailed",
    "_middleware": "Work",
    "_ops": "Append AppendLater Appended Cancel CancelLater Check CheckStream Delete Put Respond Signal Terminate",
    "_output_parts": "OutputPart",
    "_raised": "Timeout",
    "_start_op": "Start",
    "_subscribe": "Target",
    "_text": "ExactFloat",
    "_tunnel": "File",
    "_values": "Batch Entry Event Recorded Run",
}


class Pickles(unittest.TestCase):
    def test_a_process_that_has_not_imported_edri_finds_each_class(self):
        lines = ["import pickle, sys"]
        for module, names in RELEASED.items():
            for name in names.split():
                pickled = f"cedri.{module}\n{name}\n.".encode()
                lines.append(f"assert pickle.loads({pickled!r}) is sys.modules['edri'].{name}")
        subprocess.run([sys.executable, "-c", "\n".join(lines)], cwd=Path(__file__).resolve().parents[1], check=True)
