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


def keep_return_type(_app: Any, call: Any, _bound: bool) -> None:
    """Shows the result type of a blocking call, whose wrapper is declared to return Any."""
    if getattr(call, "__qualname__", "").startswith("Client.") and hasattr(call, "__signature__"):
        result = call.__signature__.return_annotation
        result = re.sub(r"AsyncGenerator\[(.*), None\]", r"Iterator[\1]", result)
        call.__signature__ = call.__signature__.replace(return_annotation=result)
        call.__annotations__ = {}


def setup(app: Any) -> None:
    app.connect("autodoc-before-process-signature", keep_return_type)
    app.connect("autodoc-process-docstring", list_options)
