"""A document pipeline: parallel steps, a streamed summary, an approval with a timeout, and compensation.

documents.py work             runs a worker
documents.py submit ID FILE   starts a run, and prints its summary while the worker writes it

To approve the text: edri workflow signal ID decision --input '{"by": "desk 1"}'
"""

import asyncio
import re
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

import edri
from edri import flow

app = edri.App()


@dataclass
class Document:
    id: str
    text: str


@dataclass
class Decision:
    by: str
    approved: bool = True


@dataclass
class Report:
    words: int
    keywords: list[str]
    summary: str
    approved_by: str


@app.step()
def save_draft(document: Document) -> None:
    edri.attempt().commit(edri.Put("drafts/" + document.id, document.text))


@app.step()
def discard_draft(id: str) -> None:
    edri.attempt().commit(edri.Delete("drafts/" + id))


@app.step(timeout=30)
def count_words(text: str) -> int:
    return len(text.split())


@app.step(timeout=30)
def find_keywords(text: str) -> list[str]:
    return [word for word, _ in Counter(re.findall(r"\w{5,}", text.lower())).most_common(3)]


@app.step(heartbeat=30, retry=edri.RetryPolicy(attempts=5))
async def summarize(document: Document) -> str:
    """Takes the first sentence of each paragraph. A language model's answer would be streamed in the same way."""
    attempt = edri.attempt()
    paragraphs = [" ".join(lines.split()) for lines in document.text.split("\n\n") if lines.strip()]
    sentences = [re.split(r"(?<=[.!?]) ", paragraph)[0] for paragraph in paragraphs] or ["The document is empty."]
    for sentence in sentences:  # a retry starts over, and its output replaces this attempt's
        attempt.output(sentence)
        attempt.heartbeat()
    return " ".join(sentences)


@app.step()
def publish(id: str, report: Report) -> None:
    edri.attempt().commit(
        edri.Append("documents/" + id, edri.Event("document.published", report)),
        edri.Delete("drafts/" + id),
    )


@app.workflow(version=1)
async def review(document: Document) -> Report:
    stage = "analyzing"
    flow.on_query("stage", lambda: stage)

    await save_draft(document)
    flow.compensate(discard_draft, document.id)  # after a rejection, a timeout or a cancel

    words, keywords, summary = await asyncio.gather(
        count_words(document.text), find_keywords(document.text), summarize(document)
    )

    stage = "waiting for a decision"
    decision = await flow.receive("decision", Decision, timeout=48 * 3600)
    if not decision.approved:
        raise edri.Failure("rejected", f"{decision.by} rejected the document")

    report = Report(words, keywords, summary, decision.by)
    await publish(document.id, report)
    stage = "published"
    return report


def submit(id: str, file: str) -> None:
    with edri.Client() as client:
        run = client.start(review, Document(id, Path(file).read_text()), id=id, reuse="never")
        for i, part in enumerate(client.output(run)):
            if part.replaces and i > 0:
                print("The summary starts over:")
            for sentence in part.items:
                print(sentence, flush=True)
            if part.done:
                return
        sys.exit("the run ended without a summary")


if __name__ == "__main__":
    if sys.argv[1:] == ["work"]:
        app.run()
    elif len(sys.argv) == 4 and sys.argv[1] == "submit":
        submit(sys.argv[2], sys.argv[3])
    else:
        sys.exit(__doc__)
