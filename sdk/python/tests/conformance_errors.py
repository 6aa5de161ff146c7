"""The steps and workflows of scenarios/errors.yaml."""

from datetime import datetime, timedelta, timezone

import edri
from edri import Failure, flow


class Declined(Exception):
    def __init__(self, missing):
        super().__init__("no")
        self.missing = missing


def declare(app, workflow, begin, slow, echo, add):
    @app.step(raises=[Declined])
    def decline(n):
        begin("decline")
        raise Declined(n)

    @workflow("declared")
    async def _(n):
        try:
            await decline(n)
        except Declined as declined:
            return declined.missing

    @workflow("named-timeout")
    async def _(_):
        try:
            await slow()
        except TimeoutError as timeout:
            return await echo(timeout.option == "timeout" and "named")
        except Failure:
            return await add(0)

    @workflow("waiting-condition")
    async def _(_):
        async def approved():
            return await flow.receive("go")

        try:
            await flow.until(approved)
        except TypeError:
            return await approved()

    @app.step(retry=edri.RetryPolicy(attempts=3, initial=60))
    def verdict(how):
        begin("verdict")
        raise edri.Reject("no") if how == "reject" else edri.Retry("no", timedelta(days=1))

    @workflow("verdicts")
    async def _(how):
        began = flow.now()
        try:
            await verdict(how)
        except Failure:
            return flow.now() - began >= timedelta(days=1)

    @app.step()
    def remind(reminder):
        attempt = begin("remind")
        root = attempt.effect_id.split("/")[0]
        event = edri.Event("conform.recorded", reminder["value"], id=root)
        later = edri.AppendLater("ledger/" + root, event, at=datetime.fromtimestamp(reminder["at"], timezone.utc))
        attempt.commit(later if reminder["value"] else edri.CancelLater(root))

    @workflow("reminders")
    async def _(numbers):
        for n in numbers:
            await (flow.sleep(-n * 3600) if n < 0 else remind({"value": n, "at": flow.now().timestamp() + n * 3600}))

    @app.step(retry=edri.RetryPolicy(attempts=1))
    def nest(levels):
        begin("nest")
        value = None
        for _ in range(levels):
            value = [value]
        return value

    @workflow("nested")
    async def _(levels):
        return await nest(levels)
