"""The Run that start returns, after the run has continued as new."""

import edri
from edri import flow
from versions import Case, until, working


class Handles(Case):
    def test_a_handle_follows_its_run(self):
        app = edri.App()

        @app.workflow(self.name)
        async def monthly(month: int):
            flow.on_query("month", lambda: month)
            flow.on_update("month", lambda: month)
            if month < 3:
                raise flow.ContinueAsNew(month + 1)
            await flow.receive("never")

        with working(app):
            run = self.new.start(monthly, 1)
            until(lambda: self.new.query(run.id, "month") == 3)
            self.assertEqual([client.query(run, "month") for client in (self.old, self.new)], [1, 3])
            for client in self.new, self.old:  # the declaration changes no digest
                client.commit(edri.Signal(run, "s"), idempotency_key=self.name)
            for call in "update", "signal", "cancel":
                self.assertRaisesRegex(edri.Error, "has ended", getattr(self.old, call), run, "month")
                getattr(self.new, call)(run, "month")
            self.assertRaisesRegex(edri.RunFailed, "canceled", self.new.wait, run)
