// Package outside runs PostgreSQL, DuckDB and an S3 server for tests and benchmarks.
//
// make outside installs them below bin/. Without them, a test skips and says why. The servers
// have random passwords and listen on 127.0.0.1; MinIO adds ::1. Update checks and downloads are off.
package outside
