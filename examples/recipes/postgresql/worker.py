import os
from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar, cast

import edri
import psycopg
from psycopg.types.json import Json

T = TypeVar("T")
app = edri.App(steps=10)  # each running step holds a database connection


def once(write: Callable[[psycopg.Connection], T]) -> T:
    """Calls write in a transaction, unless an earlier attempt has committed. write must return plain JSON."""
    key = edri.attempt().effect_id
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:  # commits at the end of the block
        if db.execute("insert into step_results values (%s) on conflict do nothing", [key]).rowcount:
            db.execute("update step_results set result = %s where effect_id = %s", [Json(write(db)), key])
        [(result,)] = db.execute("select result from step_results where effect_id = %s", [key])
        return cast(T, result)


@dataclass
class Deposit:
    account: str
    amount: int


@app.step()
def credit(request: Deposit) -> int:
    def write(db: psycopg.Connection) -> int:
        [(balance,)] = db.execute(
            """insert into accounts values (%s, %s)
               on conflict (name) do update set balance = accounts.balance + excluded.balance
               returning balance""",
            [request.account, request.amount],
        )
        return int(balance)

    return once(write)


@app.workflow()
async def deposit(request: Deposit) -> int:
    return await credit(request)


app.run()
