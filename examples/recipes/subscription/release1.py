from dataclasses import replace

from billing import Plan, app, charge
from edri import flow


@app.workflow("subscription", version=1)
async def version1(plan: Plan) -> None:
    await charge(plan)
    await flow.sleep(plan.period)
    raise flow.ContinueAsNew(replace(plan, month=plan.month + 1))


app.run()
