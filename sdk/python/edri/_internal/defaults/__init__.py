"""The declared version of the defaults, warnings and refusals."""
