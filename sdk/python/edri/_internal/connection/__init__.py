"""HTTP, failover, retries, sessions and traces."""
