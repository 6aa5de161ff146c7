"""Builds a wheel with edri and edri-server (PEP 517).

It packs the file EDRI_BINARY and any edri-server beside it, or else builds the checkout with Go.
"""

from __future__ import annotations

import os
import re
import runpy
import subprocess
import sysconfig
import tempfile
from pathlib import Path

_SDK = Path(__file__).resolve().parent.parent


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    sdk = runpy.run_path(str(_SDK / "build_backend.py"))
    platform = re.sub("[-.]", "_", sysconfig.get_platform())
    files = {f"edri_bin-{sdk['PROJECT']['version']}.data/scripts/{name}": data for name, data in _binaries().items()}
    return str(sdk["write_wheel"](wheel_directory, "edri-bin", platform, "Summary: The programs of edri\n", files))


def _binaries() -> dict[str, bytes]:
    suffix = sysconfig.get_config_var("EXE") or ""
    if built := os.environ.get("EDRI_BINARY"):
        server = Path(built).with_name("edri-server" + suffix)
        found = {"edri" + suffix: Path(built), server.name: server}
        return {name: path.read_bytes() for name, path in found.items() if path != server or server.exists()}
    with tempfile.TemporaryDirectory() as folder:
        command = ["go", "build", "-o", folder + os.sep, "./cmd/edri", "./cmd/edri-server"]
        subprocess.run(command, cwd=_SDK.parent.parent, env={**os.environ, "CGO_ENABLED": "0"}, check=True)
        return {path.name: path.read_bytes() for path in sorted(Path(folder).iterdir())}
