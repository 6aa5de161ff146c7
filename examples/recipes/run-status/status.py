import edri

app = edri.App()


@app.handler("run-status", concurrency=16, on_dead="hold")
async def record(change: edri.RunEvent) -> edri.Put:
    status = "paused" if change.paused else change.status
    return edri.Put(f"runs/{change.run.id}/{change.run.number}", {"workflow": change.workflow, "status": status})


app.run()
