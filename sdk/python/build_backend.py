"""Builds the SDK's wheel for pip, with the standard library alone. So an installation needs no package registry."""

from __future__ import annotations

import base64
import hashlib
import re
import zipfile
from pathlib import Path

_ROOT = Path(__file__).resolve().parent
# Python 3.9 has no TOML parser.
PROJECT = dict(re.findall(r'^([\w-]+) = "(.*)"$', (_ROOT / "pyproject.toml").read_text("utf-8"), re.MULTILINE))
_METADATA = f"Summary: {PROJECT['description']}\nRequires-Python: {PROJECT['requires-python']}\n"


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    """Writes a wheel with the package."""
    sources = [*sorted(_ROOT.glob("edri/**/*.py")), _ROOT / "edri" / "py.typed"]
    files = {path.relative_to(_ROOT).as_posix(): path.read_bytes() for path in sources}
    return write_wheel(wheel_directory, "edri", "any", _METADATA, files)


def build_editable(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    """Writes a wheel that points to this directory."""
    return write_wheel(wheel_directory, "edri", "any", _METADATA, {"edri.pth": bytes(_ROOT) + b"\n"})


def write_wheel(directory: str, name: str, platform: str, metadata: str, files: dict[str, bytes]) -> str:
    """Writes a wheel of the SDK's version, and returns the file's name. metadata has further lines of METADATA."""
    stem, tag = f"{name.replace('-', '_')}-{PROJECT['version']}", f"py3-none-{platform}"
    pure = "true" if platform == "any" else "false"
    texts = {
        "METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: {PROJECT['version']}\n{metadata}",
        "WHEEL": f"Wheel-Version: 1.0\nGenerator: edri\nRoot-Is-Purelib: {pure}\nTag: {tag}\n",
    }
    files = {**files, **{f"{stem}.dist-info/{path}": text.encode() for path, text in texts.items()}}
    record = "".join(f"{path},sha256={_digest(data)},{len(data)}\n" for path, data in files.items())
    files[f"{stem}.dist-info/RECORD"] = f"{record}{stem}.dist-info/RECORD,,\n".encode()
    with zipfile.ZipFile(Path(directory, f"{stem}-{tag}.whl"), "w") as wheel:
        for path, data in files.items():
            entry = zipfile.ZipInfo(path)
            entry.external_attr = (0o100755 if ".data/scripts/" in path else 0o100644) << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED, compresslevel=1)
    return f"{stem}-{tag}.whl"


def _digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
