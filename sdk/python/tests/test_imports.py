"""The SDK's modules form layers."""

import ast
import subprocess
import sys
import unittest
from collections.abc import Iterator
from graphlib import TopologicalSorter
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[1] / "edri"


def imports_of(file: Path) -> Iterator[str]:
    """Yields the SDK's modules that a file imports, also in functions and only for type checkers."""
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            paths = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            parent = f"edri.{node.module or ''}".rstrip(".") if node.level else node.module
            paths = [f"{parent}.{alias.name}" for alias in node.names]
        else:
            continue
        for path in paths:
            package, module, *_ = f"{path}.__init__".split(".")
            if package == "edri":
                yield module if (PACKAGE / f"{module}.py").exists() else "__init__"


class Imports(unittest.TestCase):
    def test_no_modules_import_each_other(self) -> None:
        imports = {file.stem: set(imports_of(file)) for file in PACKAGE.glob("*.py")}
        self.assertIn("_futures", imports["_loop"])
        TopologicalSorter(imports).prepare()  # its CycleError names the modules

    def test_a_connection_imports_nothing_that_a_fork_could_interrupt(self) -> None:
        code = "import edri, socket, sys; old = set(sys.modules); socket.getaddrinfo('127.0.0.1', 1)"
        out = subprocess.check_output([sys.executable, "-c", code + "; print(*set(sys.modules) - old)"], cwd=PACKAGE.parent)
        self.assertEqual(out.split(), [])
