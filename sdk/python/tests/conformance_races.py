"""The workflows of scenarios/races.yaml."""

from edri import Failure, flow


def declare(workflow, record):
    @workflow("lost-race")
    async def _(_):
        while True:
            signal = flow.receive("go")
            if await flow.first(signal, flow.sleep(3600)) is signal:
                return await signal

    @workflow("signal-race")
    async def _(_):
        winner = await flow.first(flow.receive("item"), flow.receive("item"))
        return [await winner, await flow.receive("item")]

    @workflow("seats")
    async def _(_):
        seats = []
        for seat in "ab":
            seats[:] = [seat]
            flow.compensate(record, seats)
        raise Failure("rejected", "no")
