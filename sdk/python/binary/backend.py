"""Builds a wheel with edri and edri-server (PEP 517).

It packs the file EDRI_BINARY and any edri-server beside it, or else builds the checkout with Go.
"""

from __future__ import annotations

import base64
import hashlib
import os
import re
import subprocess
import sysconfig
import tempfile
import zipfile
from pathlib import Path

_SDK = Path(__file__).resolve().parent.parent


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    version = re.findall(r'^version = "(.+)"', (_SDK / "pyproject.toml").read_text(), re.MULTILINE)[0]
    stem, tag = f"edri_bin-{version}", "py3-none-" + re.sub("[-.]", "_", sysconfig.get_platform())
    metadata = f"Metadata-Version: 2.1\nName: edri-bin\nVersion: {version}\nSummary: The programs of edri\n"
    files = {
        **{f"{stem}.data/scripts/{name}": data for name, data in _binaries().items()},
        f"{stem}.dist-info/METADATA": metadata.encode(),
        f"{stem}.dist-info/WHEEL": f"Wheel-Version: 1.0\nGenerator: edri\nRoot-Is-Purelib: false\nTag: {tag}\n".encode(),
    }
    record = "".join(f"{path},sha256={_digest(data)},{len(data)}\n" for path, data in files.items())
    files[f"{stem}.dist-info/RECORD"] = f"{record}{stem}.dist-info/RECORD,,\n".encode()
    with zipfile.ZipFile(Path(wheel_directory, f"{stem}-{tag}.whl"), "w") as wheel:
        for path, data in files.items():
            entry = zipfile.ZipInfo(path)
            entry.external_attr = (0o100755 if "/scripts/" in path else 0o100644) << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED, compresslevel=1)
    return f"{stem}-{tag}.whl"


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


def _digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
