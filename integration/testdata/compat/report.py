"""Runs a release's tests in the current folder, and writes their results to the file EDRI_TEST_RESULTS.

Usage: report.py GLOB_OF_FILES PATTERN_OF_NAMES
"""

import ast
import importlib
import json
import os
import re
import sys
import types
import unittest
from collections.abc import Iterator
from pathlib import Path

# The private names that have moved since the release: the name, its old module, and its module today.
MOVED = [("_warned", old, "edri._internal.defaults.warnings") for old in ("edri._losses", "edri._rules")]


def private_module(name: str) -> types.ModuleType:
    """Returns a module of the SDK, or an empty one if it is gone."""
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        if error.name != name:
            raise
        return sys.modules.setdefault(name, types.ModuleType(name))


def forward(name: str, old: types.ModuleType, new: types.ModuleType) -> None:
    """Lets tests read and patch a private name in its old module."""
    moved = property(lambda _: getattr(new, name), lambda _, to: setattr(new, name, to), lambda _: delattr(new, name))
    old.__class__ = type("Forwarding", (type(old),), {name: moved})


def allow_private_imports(file: Path) -> None:
    """Makes a private name that is gone None. So it fails the tests that use it, and not their whole file."""
    for statement in ast.parse("\n".join(re.findall(r"(?m)^from edri\b[^(\n]*$", file.read_text("utf-8")))).body:
        for alias in statement.names:
            if statement.module.startswith("edri._"):
                vars(private_module(statement.module)).setdefault(alias.name, None)
            elif re.match("_[a-z]", alias.name):
                private_module(f"{statement.module}.{alias.name}")


def tests_of(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for test in suite:
        yield from tests_of(test) if isinstance(test, unittest.TestSuite) else [test]


def main(files: str, names: str) -> None:
    for name, old, new in MOVED:
        forward(name, private_module(old), private_module(new))
    for file in Path().glob("*.py"):
        allow_private_imports(file)
    tests = [test for test in tests_of(unittest.defaultTestLoader.discover(".", files)) if re.search(names, test.id())]
    if unittest.defaultTestLoader.errors:
        sys.exit("\n".join(unittest.defaultTestLoader.errors))
    failures: dict[str, list[str]] = {test.id(): [] for test in tests}
    result = unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(tests))
    for test, trace in result.errors + result.failures:
        name = getattr(test, "test_case", test).id()  # a subtest counts for its test
        failures.setdefault(name, []).append(f"{test}\n{trace}")
    skipped = {test.id() for test, _ in result.skipped}
    report = [{"test": name, "failures": traces, "skipped": name in skipped} for name, traces in failures.items()]
    Path(os.environ["EDRI_TEST_RESULTS"]).write_text(json.dumps(report))


if __name__ == "__main__":
    main(*sys.argv[1:])
