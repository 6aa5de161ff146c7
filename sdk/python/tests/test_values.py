import enum
import pickle
from decimal import Decimal
from unittest import mock

import edri
from harness import Case


class Values(Case):
    def test_a_mock_of_the_blocking_client_is_not_async(self):
        client = mock.Mock(spec=edri.Client)
        client.get.return_value = 7
        self.assertEqual(client.get("key"), 7)
        with self.assertRaises(TypeError):
            mock.create_autospec(edri.Client, instance=True).get("key", unknown=1)

    def test_what_json_cannot_hold_is_refused(self):
        circle = []
        circle.append(circle)
        numbers = [float("nan"), float("-inf"), Decimal("NaN"), 1j]
        others = [{1: "a"}, {None: 1}, {True: 1}, object(), "\ud800", [b"x"], circle]
        for i, value in enumerate(numbers + others):
            for write in (
                lambda v: self.client.put(self.name, v),
                lambda v: self.client.append(self.name, self.event({"a": [v]})),
                lambda v: self.client.start("divide", v, id=self.name),
            ):
                with self.subTest(i), self.assertRaises((TypeError, ValueError)):
                    write(value)
        self.assertEqual((self.client.get(self.name), list(self.client.read(self.name))), (None, []))

    def test_values_come_back(self):
        color = enum.IntEnum("Color", "RED")
        for value in (2**64 + 1, [-0.0, 0.1 + 0.2, 1e300, 1.0, True], {"\n\u2028é😀": color.RED}, Decimal("7" * 5000)):
            self.client.put(self.name, value)
            self.assertEqual(self.client.get(self.name).value, value)

    def test_a_long_decimal_keeps_its_digits_and_calculates_as_a_float(self):
        digits = "0.12345678901234567890123"
        self.client.put(self.name, [Decimal(digits), Decimal("1.50")])
        long, short = pickle.loads(pickle.dumps(self.client.get(self.name).value))
        self.assertEqual((str(long), long * 2, type(long)), (digits, float(digits) * 2, edri.ExactFloat))
        self.assertIs(type(short), float)
