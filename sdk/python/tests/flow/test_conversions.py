"""Options take the typed ids and the pairs that programs have always passed."""

import sqlite3
import unittest
import uuid
from contextlib import closing

import edri
from edri._internal.checks.rules import url_text
from edri._internal.operations.idempotency import digest

try:
    from pydantic import RootModel, SecretStr
except ImportError:
    RootModel = None


class Conversions(unittest.TestCase):
    def test_attributes_may_be_anything_that_dict_takes(self):
        want = {"shop": "north"}
        with closing(sqlite3.connect(":memory:")) as database:
            database.row_factory = sqlite3.Row
            row = database.execute("select 'north' as shop").fetchone()
        for given in want.items(), zip(want, want.values()), (("shop", "north"),), [["shop", "north"]], row:
            self.assertEqual(edri.Event("t", attributes=given).attributes, want)
        self.assertEqual(edri.Event("t", attributes={}.items()).attributes, {})
        for wrong in ["ab"], "ab", [{"a": 1, "b": 2}]:
            self.assertRaisesRegex(TypeError, "pass a dict", edri.Event, "t", attributes=wrong)

    @unittest.skipUnless(RootModel, "needs Pydantic")
    def test_root_models_stand_for_their_values(self):
        def ops(id, revision):
            return [edri.Put(id, 1, expected=revision), edri.Append(id, edri.Event("t", id=id, attributes={"a": id}))]

        id = uuid.UUID(int=7)
        for typed in RootModel[str](str(id)), RootModel[uuid.UUID](id):
            self.assertEqual(digest(ops(typed, RootModel[int](3)), ""), digest(ops(str(id), 3), ""))
            self.assertEqual(url_text(typed, "stream of read"), str(id))
        self.assertEqual(edri.Respond(cookies=RootModel[list[str]](["a"])).cookies, ["a"])
        for wrong in RootModel[SecretStr]("secret"), RootModel[dict]({"a": 1}):
            self.assertRaisesRegex(TypeError, "pass a str", edri.Put, wrong, 1)
