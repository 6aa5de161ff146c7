"""The Run that start returns, after the run has continued as new."""

import edri
from edri import flow
from on_node import Case, until, working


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
            run = self.client.start(monthly, 1)
            until(lambda: self.client.query(run.id, "month") == 3)
            self.assertEqual([self.client.query(run, "month"), self.client.query(run, "month", follow=False)], [3, 1])
            for call in self.client.update, self.client.signal, self.client.cancel:
                call(run, "month")
            self.assertRaisesRegex(edri.RunFailed, "canceled", self.client.wait, run)
