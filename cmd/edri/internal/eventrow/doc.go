// Package eventrow defines an event as a row, for the table events of edri sql and for Parquet files.
// An absent value is null in both.
package eventrow
