import unittest
from datetime import timedelta

from edri._internal.values.encode import from_json, to_json
from edri._internal.values.from_plain import from_plain


class Durations(unittest.TestCase):
    def test_nanoseconds_from_go_are_refused(self):
        for number in 10**9, 250_000_000, 1_000_000_001:
            self.assertRaisesRegex(ValueError, "nanoseconds", from_plain, number, timedelta)

    def test_seconds_and_any_duration_from_python_are_read(self):
        for number in 0, 86400, from_json(to_json(timedelta(seconds=10**9))):
            self.assertEqual(from_plain(number, timedelta), timedelta(seconds=number))
