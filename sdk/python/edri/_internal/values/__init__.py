"""Conversions between values and JSON."""
