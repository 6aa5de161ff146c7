// Package queues implements `edri queues`, which sets concurrency limits and rate limits for workflow runs and
// steps.
package queues
