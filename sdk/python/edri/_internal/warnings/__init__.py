"""Warnings, and the scope that says which of them are silenced."""
