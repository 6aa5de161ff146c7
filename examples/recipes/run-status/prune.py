import edri

with edri.Client() as client:
    # Read the table first. Otherwise a run that starts between the two reads would look deleted.
    rows = {entry.key for entry in client.entries("runs/")}
    runs = {f"runs/{info.run.id}/{info.run.number}" for info in client.runs()}
    for key in rows - runs:
        client.delete(key)
