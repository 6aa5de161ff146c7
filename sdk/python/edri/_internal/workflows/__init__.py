"""Defines, runs and replays workflow code."""
