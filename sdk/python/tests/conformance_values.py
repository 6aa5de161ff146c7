"""The steps and workflows of scenarios/values.yaml."""

from dataclasses import dataclass
from datetime import datetime, timezone
from decimal import Decimal
from typing import Union

from edri import Failure, flow


@dataclass
class Approved:
    pass


@dataclass
class Dated(Approved):
    at: datetime


DATED = Dated(datetime(2030, 1, 2, tzinfo=timezone.utc))
Typed = tuple[str, int, Union[Approved, Dated], Decimal, bytes]


def declare(app, workflow, begin, note, record):
    @app.step()
    def relay(v: Typed) -> Typed:
        begin("relay")
        return v

    @app.step()
    def dated():
        begin("dated")
        return DATED

    @app.step()
    def lossy(_: list[Approved]) -> list[Approved]:
        begin("lossy")
        note("paid")
        return [DATED]

    @workflow("typed")
    async def _(_):
        sent = "", 2**53 + 1, DATED, Decimal("2.50"), b"\xff"
        return repr(await relay(sent)) == repr(sent)

    @workflow("untyped")
    async def _(_):
        return (await dated())["at"][:10]

    @workflow("lossy-result")
    async def _(_):
        await lossy([])
        flow.compensate(record, "undo")
        raise Failure("rejected", "no")

    @workflow("lossy-input")
    async def _(_):
        await lossy([DATED])
