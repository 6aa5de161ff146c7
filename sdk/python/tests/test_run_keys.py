from edri._internal.values.to_plain import to_plain
from harness import Case


class RunKeys(Case):
    def test_the_same_cause_gives_the_same_key(self):
        runs = [self.client.start("divide", 12, cause=cause) for cause in (self.name, self.name, "")]
        first, second, other = (next(iter(self.client.read("run/" + run.id))).data["key"] for run in runs)
        self.assertEqual(first, second)
        self.assertNotEqual(first, other)
        self.assertRegex(runs[0].id, "^effect/")

    def test_the_sets_of_a_pydantic_model_are_sorted(self):
        try:
            import pydantic
        except ImportError:
            self.skipTest("needs Pydantic")

        class Line(pydantic.BaseModel):
            tags: set[str] = pydantic.Field(alias="allTags")
            kept: list[str]

        class Order(pydantic.BaseModel):
            lines: dict[int, list[Line]]
            shops: pydantic.RootModel[frozenset[str]]

        letters = list("abcdefghijklmnop")
        plain = {"lines": {"7": [{"allTags": letters, "kept": ["b", "a"]}]}, "shops": letters}
        self.assertEqual(to_plain(Order(**plain)), plain)
