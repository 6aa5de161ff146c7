// Package succession shortens the time without a leader. It hands the leadership over, starts an election when the
// leader has exited or is silent, and ends calls to lost members.
package succession
