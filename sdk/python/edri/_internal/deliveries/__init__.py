"""Calls a handler for one delivery, and encodes its effects."""
