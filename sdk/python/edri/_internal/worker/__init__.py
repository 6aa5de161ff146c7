"""Starts and stops a worker."""
