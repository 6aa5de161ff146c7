"""A worker whose runs fail if their amount is above 100. The recipes that watch runs use it."""

import edri

app = edri.App()


@app.workflow()
async def checkout(amount: int) -> str:
    if amount > 100:
        raise edri.Failure("declined", "the amount is above the card's limit")
    return "paid"


app.run()
