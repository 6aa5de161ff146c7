"""A worker's connection to its host."""
