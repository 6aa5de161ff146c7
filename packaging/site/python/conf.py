"""The settings of Sphinx, which writes the Python API reference."""

import re
from typing import Any

project = "edri for Python"
extensions = ["sphinx.ext.autodoc"]
default_role = "code"
# The clients inherit their calls from private classes. Members of the standard classes in this list are left out.
autodoc_default_options = {
    "members": True,
    "undoc-members": True,
    "inherited-members": "object,BaseException,Exception,OSError",
}
maximum_signature_line_length = 100
html_theme = "nature"
html_theme_options = {"sidebarwidth": 360}
html_copy_source = False
html_show_copyright = False


def list_options(*event: Any) -> None:
    """Turns a docstring's lines "option: explanation" into a list."""
    lines = event[-1]
    text = re.sub(r"(?m)^ +", "  ", "\n".join(lines))
    lines[:] = re.sub(r"(?m)^([a-z_]+(?:, [a-z_]+)*): +", r"\n- **\1**: ", text).split("\n")


def setup(app: Any) -> None:
    app.connect("autodoc-process-docstring", list_options)
