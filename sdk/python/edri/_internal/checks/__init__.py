"""Checks of the arguments of public calls."""
