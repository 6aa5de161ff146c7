import unittest
from datetime import timedelta
from unittest.mock import patch

from edri._internal.values import from_plain as _typed


class Durations(unittest.TestCase):
    def test_nanoseconds_from_go_cause_a_warning(self):
        for number, warns in [(10**9, True), (250_000_000, True), (1_000_000_001, True), (0, False), (86400, False), (1e9, False)]:
            with self.subTest(number), patch.object(_typed, "warn") as warn:
                self.assertEqual(_typed.from_plain(number, timedelta), timedelta(seconds=number))
                self.assertEqual(warn.called, warns)
