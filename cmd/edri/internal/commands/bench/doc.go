// Package bench implements `edri bench`, which measures a running cluster.
package bench
