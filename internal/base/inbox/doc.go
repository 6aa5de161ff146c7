// Package inbox is the queue between the goroutine that applies entries and a loop that follows
// the changes in memory. Apply never waits for the loop. The loop reads the rows first and then
// the notes of later entries, so that it misses no change and sees none twice.
package inbox
