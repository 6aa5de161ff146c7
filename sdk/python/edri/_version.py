"""The version of this SDK. `make version` writes it."""

__version__ = "0.8.0"
