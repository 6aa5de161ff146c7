"""The message of a call that no node has served."""

from __future__ import annotations

_ADVICE = "If most nodes are down or cannot reach each other, see docs/incidents/no-leader.md"


def describe_outage(reasons: dict[str, str], last: str) -> str:
    """reasons has each node's last failure by URL. That of a node which was not reached begins with its URL."""
    answers = [reason if reason.startswith(url) else f"{url}: {reason}" for url, reason in reasons.items()]
    if last not in reasons.values():
        answers.append(last)
    text = "no node could answer in time: " + "; ".join(answers)
    leaderless = "no leader is known" in text or "the leader cannot be reached" in text
    unreached = sum(reason.startswith(url) for url, reason in reasons.items())
    return f"{text}. {_ADVICE}" if leaderless or unreached > max(1, len(reasons) // 2) else text
