"""A worker's handlers and their subscriptions."""
