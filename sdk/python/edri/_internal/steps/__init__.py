"""Runs the attempts of steps."""
