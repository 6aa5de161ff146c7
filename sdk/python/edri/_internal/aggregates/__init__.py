"""Event sourcing with a decider."""
