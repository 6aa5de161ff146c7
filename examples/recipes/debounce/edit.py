import sys

import edri
from worker import publish

document, *edits = sys.argv[1:]
with edri.Client() as client:
    for edit in edits:
        client.start(publish, document, id=f"publish-{document}", conflict="use", signal=("edit", edit), pass_signal=True)
