"""On PyPy, an App runs handlers, and refuses workflows before it takes a run."""

import edri
from edri._internal.values.encode import from_json
from on_node import Case, until, working


class PyPy(Case):
    def test_an_app_runs_only_handlers(self):
        app = edri.App()
        app.handler(self.name, stream=self.name)(lambda data: edri.Put(self.name, data))
        self.client.append(self.name, edri.Event("t", 7))
        with working(app):
            self.assertEqual(until(lambda: self.client.get(self.name)).value, 7)
        app.workflow(self.name)(lambda: None)
        self.assertRaisesRegex(RuntimeError, "with CPython", app.run)

    def test_the_client_reads_many_numbers_whose_digits_it_remembers(self):
        prices = ",".join(f"{n}.50" for n in range(3000))
        self.assertEqual(from_json(f"[{prices}]")[-1], 2999.5)
