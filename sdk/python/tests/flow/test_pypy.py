"""On PyPy, an App runs handlers, and refuses workflows before it takes a run."""

import gc

import edri
from edri._internal.defaults.declaration import Mistake
from edri._internal.defaults.warnings import keep_mistake, mistake_in
from edri._internal.values.encode import from_json
from versions import Case, until, working


class PyPy(Case):
    def test_an_app_runs_only_handlers(self):
        app = edri.App(defaults="0.7")
        app.handler(self.name, stream=self.name)(lambda data: edri.Put(self.name, data))
        self.new.append(self.name, edri.Event("t", 7))
        with working(app):
            self.assertEqual(until(lambda: self.new.get(self.name)).value, 7)
        app.workflow(self.name)(lambda: None)
        self.assertRaisesRegex(RuntimeError, "with CPython", app.run)

    def test_a_value_does_not_inherit_the_mistake_of_a_dead_one_with_its_id(self):
        class Value:
            pass

        gc.disable()  # PyPy then frees values as before, but postpones their finalizers
        self.addCleanup(gc.enable)
        for _ in range(5):
            for _ in range(1000):
                keep_mistake(Value(), Mistake("doubtful-option", "of a dead value"))
            while not gc.collect_step().major_is_done:
                self.assertFalse(any(mistake_in(Value()) for _ in range(1000)))

    def test_the_client_reads_many_numbers_whose_digits_it_remembers(self):
        prices = ",".join(f"{n}.50" for n in range(3000))
        self.assertEqual(from_json(f"[{prices}]")[-1], 2999.5)
