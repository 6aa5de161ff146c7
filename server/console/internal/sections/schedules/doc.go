// Package schedules is the console's section for schedules and backfills.
package schedules
