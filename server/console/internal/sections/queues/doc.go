// Package queues is the console's section for queues and their limits.
package queues
