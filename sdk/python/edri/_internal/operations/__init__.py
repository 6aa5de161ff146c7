"""Event types, and the operations of a commit."""
