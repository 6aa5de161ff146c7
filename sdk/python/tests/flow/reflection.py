"""Finds the public calls and their options, and shows what a call's own code gets."""

import inspect
import re
import sys
from datetime import datetime, timezone
from typing import Any, NamedTuple

import edri
from edri import flow, testing

# The SDK makes these, or they carry a program's data.
NO_OPTIONS = {
    *("Appended", "AsyncTunnel", "Attempt", "Batch", "Change", "Delivery", "Entry", "Error", "Failure", "File"),
    *("HandlerTunnel", "Info", "Problem", "QueueInfo", "QueueKey", "Recorded", "RepairPreview", "RunFailed"),
    *("RunInfo", "Step", "Task", "Timeout", "Tunnel", "Upload", "Workflow", "OutputPart", "Work"),
    *("Blob", "OwnerCounts", "OwnerErasure", "OwnerReport", "Unreached"),
}
# Any value is data. The encoder of operations names their classes itself.
DATA = re.compile(r"(Any|BlobData|object|In|P\.\w+|(builtins\.)?type\[T\]|Op|Append \| .*)( \| None)?")
# These only pass their arguments on, or belong to asyncio.
PASSING_ON = {"execute", "Event.of", "Task.cancel", "Task.add_done_callback", "Task.remove_done_callback"}

ALIASES = {
    "Types": "str Sequence[str]",
    "Expected": "int None",
    "TLS": "str",
    "Token": "str Callable",
    "Handler": "Callable",
    "M": "Callable",
    "Seconds": "float",
}
SAMPLES = {
    "Sequence": (),
    "Callable": lambda: True,
    "str": "neighbour",
    "int": 1,
    "float": 1,
    "datetime": datetime(2030, 1, 1, tzinfo=timezone.utc),
    "AnyEvent": edri.Event("t"),
    "App": edri.App(),
    "Delivery": edri.Delivery(None, 1, ""),
    "Blob": edri.Blob("a/b", 0, ""),
    "BlobData": b"",
    "Upload": edri.Upload("", "", 0, ""),
}


class Option(NamedTuple):
    call: str
    function: Any
    name: str
    annotation: str
    is_optional: bool

    def fits(self, value):
        """Compares the name of the value's type with the annotation."""
        if isinstance(value, (list, tuple)):
            items = re.search(r"Sequence\[(.*)\]", self.annotation)
            return items and all(map(self._replace(annotation=items[1]).fits, value))
        if isinstance(value, dict):
            items = re.search(r"Mapping\[str, (.*)\]", self.annotation.replace(" Attribute", " str int"))
            return items and (items[1] == "Any" or all(map(self._replace(annotation=items[1]).fits, value.values())))
        words = re.findall(r"\w+", re.sub(r"\[.*?\]", "", self.annotation))
        if value is None:
            return self.is_optional
        name = "Callable" if callable(value) else type(value).__name__.replace("Converted", "int")
        return name in words or (name == "int" and "float" in words)

    def arguments(self, value):
        """Returns the arguments without self, with samples for the other required parameters."""
        args, kwargs = [], {self.name: value}
        for name, p in inspect.signature(self.function).parameters.items():
            if name in kwargs and p.kind is p.VAR_POSITIONAL:
                args.append(kwargs.pop(name))
            elif name != "self" and p.default is p.empty and p.kind <= p.POSITIONAL_OR_KEYWORD:
                words = re.findall(r"\w+", _expand(p.annotation))
                args.append(kwargs.pop(name, next((SAMPLES[w] for w in words if w in SAMPLES), "neighbour")))
        return args, kwargs

    def received(self, value):
        """Makes the call, and stops it at the first line of its own code."""
        body = inspect.unwrap(self.function).__code__

        def stop(frame, event, _):
            if event == "call" and frame.f_code is body:
                raise _Entered({**frame.f_locals, **frame.f_locals.get("settings", {})}[self.name])

        args, kwargs = self.arguments(value)
        sys.setprofile(stop)
        try:
            result = self.function(*[None] * (body.co_varnames[0] == "self"), *args, **kwargs)
            (result.__anext__() if inspect.isasyncgen(result) else result).send(None)
        except _Entered as entered:
            return entered.args[0]
        finally:
            sys.setprofile(None)


class _Entered(BaseException):
    pass


def _expand(annotation):
    return re.sub(r"\w+", lambda word: ALIASES.get(word[0], word[0]), annotation)


def _calls():
    for module in (edri, flow, testing):
        for name in module.__all__:
            public = getattr(module, name)
            if inspect.isfunction(public):
                yield ("flow." if module is flow else "") + name, public
            for member, function in inspect.getmembers(public, callable) if inspect.isclass(public) else ():
                if member == "__init__" and name not in NO_OPTIONS:
                    yield name, function
                elif not member.startswith("_"):
                    yield f"{name}.{member}", function


def all_options():
    for call, function in _calls():
        is_own = str(getattr(function, "__module__", "")).startswith("edri")
        if not is_own or call in PASSING_ON or hasattr(function, "__signature__"):  # Client borrows from AsyncClient
            continue
        for name, p in inspect.signature(function).parameters.items():
            annotation = "str" if (name, p.annotation) == ("workflow", "Any") else p.annotation
            if name == "self" or DATA.fullmatch(annotation):
                continue
            if unpacked := re.fullmatch(r"Unpack\[(\w+)\]", annotation):
                for field, hint in inspect.unwrap(function).__globals__[unpacked[1]].__annotations__.items():
                    yield Option(call, function, field, _expand(hint.__forward_arg__), True)
            else:
                yield Option(call, function, name, _expand(annotation), p.default is not p.empty or "None" in annotation)
