"""Compares releases: the one that a program needs, the SDK's and a node's."""

from __future__ import annotations

import re

from ..._version import __version__

_OLDEST_DEFAULTS = "0.7"


def check_defaults(defaults: str | None) -> None:
    """Raises unless this SDK has the behavior of the release that the option defaults names."""
    if not defaults:
        return
    if not re.fullmatch(r"[0-9]{1,4}\.[0-9]{1,4}", defaults) or is_before(defaults, _OLDEST_DEFAULTS):
        raise ValueError(
            f'defaults "{defaults:.20}" is not supported: '
            f"every program has the behavior of {_OLDEST_DEFAULTS}, so remove the option"
        )
    if is_before(__version__, defaults):
        raise ValueError(f'defaults "{defaults}" needs edri {defaults} or later, but this is edri {__version__}: upgrade edri')


def is_before(version: str, release: str) -> bool:
    """Reports whether a version, such as "v0.7.1", is older than a release, such as "0.8"."""
    return _major_and_minor(version) < _major_and_minor(release)


def _major_and_minor(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"[0-9]+", version)[:2]]
