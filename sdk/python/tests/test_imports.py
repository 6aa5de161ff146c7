"""The SDK's modules form layers."""

import ast
import subprocess
import sys
import unittest
from collections.abc import Iterator
from graphlib import TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[1] / "edri"
MODULES = {
    ".".join(file.relative_to(PACKAGE.parent).with_suffix("").parts).removesuffix(".__init__"): file
    for file in PACKAGE.rglob("*.py")
}


def imports_of(file: Path) -> Iterator[str]:
    """Yields the modules that a file imports, also in functions and only for type checkers."""
    package = ".".join(file.parent.relative_to(PACKAGE.parent).parts)
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            parent = resolve_name("." * node.level + (node.module or ""), package)
            for alias in node.names:
                child = f"{parent}.{alias.name}"
                yield child if child in MODULES else parent


class Imports(unittest.TestCase):
    def test_no_modules_import_each_other(self) -> None:
        imports = {name: set(imports_of(file)) for name, file in MODULES.items()}
        self.assertIn("edri._internal.workflows.futures", imports["edri._internal.workflows.loop"])
        TopologicalSorter(imports).prepare()  # its CycleError names the modules

    def test_a_connection_imports_nothing_that_a_fork_could_interrupt(self) -> None:
        code = "import edri, socket, sys; old = set(sys.modules); socket.getaddrinfo('127.0.0.1', 1)"
        out = subprocess.check_output([sys.executable, "-c", code + "; print(*set(sys.modules) - old)"], cwd=PACKAGE.parent)
        self.assertEqual(out.split(), [])
