// Package outside runs PostgreSQL, DuckDB and S3 servers for tests and benchmarks.
//
// make outside and make buckets install them below bin/. Without them, a test skips and says why. The servers
// have random passwords and listen on 127.0.0.1; MinIO adds ::1. Update checks, telemetry and downloads are off.
package outside
