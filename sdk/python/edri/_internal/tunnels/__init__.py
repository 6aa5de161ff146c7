"""The two ends of a tunnel."""
