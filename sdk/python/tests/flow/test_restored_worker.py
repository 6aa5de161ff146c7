"""A worker notices a restore by the epoch in its host's hello."""

import unittest
from unittest.mock import Mock

from edri._internal.host.link import Link


class RestoredWorker(unittest.TestCase):
    def test_only_another_epoch_logs_a_warning(self):
        link = Link([Mock()], [], Mock(), {})
        with self.assertLogs("edri") as logs:
            for hello in {"epoch": "a"}, {"epoch": "a"}, {}, {"epoch": "b"}, {"epoch": "b"}:
                link._take_hello({**hello, "features": ["defaults"]})
        self.assertEqual(len(logs.output), 1)
        self.assertIn("was restored", logs.output[0])
