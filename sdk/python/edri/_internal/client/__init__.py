"""The client's calls, by subject."""
