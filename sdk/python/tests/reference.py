"""Every public call and option has a docstring."""

import inspect
import re
import unittest

import edri
import edri.flow
import edri.testing


def is_ours(value):
    return getattr(value, "__module__", "").startswith("edri")


def public_calls():
    """Yields the name and the value of each public class, function and method."""
    for module in (edri, edri.flow, edri.testing):
        for name in module.__all__:
            value = getattr(module, name)
            if not is_ours(value) or not (inspect.isclass(value) or inspect.isfunction(value)):
                continue
            yield f"{module.__name__}.{name}", value
            for method_name, method in inspect.getmembers(value, inspect.isfunction):
                if not method_name.startswith("_") and is_ours(method):
                    yield f"{module.__name__}.{name}.{method_name}", method


def options(call):
    """Returns the names of the parameters that have a default, or that only a keyword can set."""
    if inspect.isclass(call):
        call = call.__init__
    if not inspect.isfunction(call):
        return []
    return [
        p.name
        for p in inspect.signature(call).parameters.values()
        if not p.name.startswith("_") and (p.kind is p.KEYWORD_ONLY or p.default is not p.empty)
    ]


def docstring(call, calls):
    """Returns the docstring, with the docstrings to which it refers by "See NAME"."""
    text = inspect.getdoc(call) or ""
    if text.startswith(call.__name__ + "("):  # the signature, which a dataclass gets by default
        return ""
    targets = tuple("." + name for name in re.findall(r"See (\w+(?:\.\w+)*)", text))
    return "\n".join([text, *(docstring(other, calls) for name, other in calls.items() if name.endswith(targets))])


def explanation(call, calls):
    text = docstring(call, calls)
    if inspect.isclass(call) and options(call):
        text += "".join(re.findall(r'(?m)^   ( \w+): .*\n    """', inspect.getsource(call)))  # fields with a docstring
    return text


class Reference(unittest.TestCase):
    def test_every_call_and_option_is_explained(self):
        calls = dict(public_calls())
        self.assertIn("ack_wait", options(calls["edri.Client.subscribe"]))
        missing = []
        for name, call in calls.items():
            words = re.findall(r"\w+", explanation(call, calls))
            if not words:
                missing.append(name)
            missing += [f"{name}({option}=)" for option in options(call) if option not in words]
        self.assertFalse(missing, "these calls and options are not explained")


if __name__ == "__main__":
    unittest.main()
