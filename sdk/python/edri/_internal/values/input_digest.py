"""The digest that stands for a large input of a step.

Effect ids depend on it, so it must equal CallDigest of internal/format/ids. That package describes the canonical form.
"""

from __future__ import annotations

import json
from hashlib import sha256
from operator import itemgetter
from typing import Any

_MAX_DEPTH = 1000
_HOST_ESCAPES = {character: f"\\u{ord(character):04x}" for character in "<>&\u2028\u2029"}
_WORDS = {None: b"null", True: b"true", False: b"false"}

# Numbers keep their digits, as bytes. Objects become tuples of pairs.
_decoder = json.JSONDecoder(parse_int=str.encode, parse_float=str.encode, object_pairs_hook=tuple)


def size_at_host(text: str) -> int:
    """Returns the bytes that count for the limits. The host escapes some characters before it measures JSON."""
    growth = sum(text.count(raw) * (len(escaped) - len(raw.encode())) for raw, escaped in _HOST_ESCAPES.items() if raw in text)
    return (len(text) if text.isascii() else len(text.encode())) + growth


def input_digest(step: str, text: str) -> dict[str, Any]:
    """Returns the hash and the sum of a step's input, which is given as JSON."""
    try:
        canonical = _canonical(_decoder.decode(text), 0)
    except ValueError:
        canonical = b"?" + text.translate({ord(raw): escaped for raw, escaped in _HOST_ESCAPES.items()}).encode()
    call = sha256(_with_length(b"digest") + bytes(16))
    for part in b"step", step.encode(), canonical:
        call.update(_with_length(part))
    return {"hash": call.hexdigest()[:32], "sum": max(1, int.from_bytes(sha256(canonical).digest()[:4], "big"))}


def _canonical(value: Any, depth: int) -> bytes:
    if depth > _MAX_DEPTH:
        raise ValueError("the value is nested too deeply")
    kind = type(value)
    if kind is str:
        return b'"' + _with_length(value.encode())
    # Loops, since a comprehension would halve the depth that fits on the stack.
    if kind is list:
        items = []
        for item in value:
            items.append(_canonical(item, depth + 1))
        return b"[%b]" % b"".join(items)
    if kind is tuple:
        members = []
        for name, item in value:
            members.append((_canonical(name, depth), _canonical(item, depth + 1)))
        members.sort(key=itemgetter(0))
        return b"{" + sha256(b"".join(map(b"".join, members))).digest()
    word: bytes = value if kind is bytes else _WORDS[value]
    if b"." in word and b"e" not in word.lower():
        word = word.rstrip(b"0").removesuffix(b".")
    return b"#" + _with_length(word)


def _with_length(data: bytes) -> bytes:
    """Puts the length in front, as an unsigned varint."""
    prefix, length = b"", len(data)
    while length >= 0x80:
        prefix += b"%c" % (length & 0x7F | 0x80)
        length >>= 7
    return b"%b%c%b" % (prefix, length, data)
