"""A pickle names the module of its class. These aliases load the values that programs have pickled with 0.6.0."""

import sys

from ._location import PACKAGE

_MODULES = {
    "_calls_keys": "client.keys",
    "_calls_queues": "client.queues",
    "_calls_repair": "client.repairs",
    "_calls_runs": "client.runs",
    "_calls_uploads": "client.uploads",
    "_define": "workflows.definitions",
    "_effects": "deliveries.effects",
    "_middleware": "deliveries.middleware",
    "_output_parts": "client.output_parts",
    "_raised": "workflows.declared_errors",
    "_start_op": "operations.start",
    "_subscribe": "client.subscribe",
    "_text": "values.exact_json",
    "_tunnel": "tunnels.end",
}


def alias_modules() -> None:
    """Call it after the modules have been imported."""
    for old, new in _MODULES.items():
        sys.modules[f"{PACKAGE}.{old}"] = sys.modules[f"{PACKAGE}._internal.{new}"]
