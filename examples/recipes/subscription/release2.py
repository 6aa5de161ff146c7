from dataclasses import replace

from billing import Plan, app, charge, send_receipt
from edri import flow


@app.workflow("subscription", version=1)
async def version1(plan: Plan) -> None:
    await charge(plan)
    await flow.sleep(plan.period)
    raise flow.ContinueAsNew(replace(plan, month=plan.month + 1), version=2)


@app.workflow("subscription", version=2)
async def version2(plan: Plan) -> None:
    await charge(plan)
    await send_receipt(plan)
    await flow.sleep(plan.period)
    raise flow.ContinueAsNew(replace(plan, month=plan.month + 1))


app.run()
