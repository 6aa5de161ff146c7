"""The steps and workflows of scenarios/errors.yaml."""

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
