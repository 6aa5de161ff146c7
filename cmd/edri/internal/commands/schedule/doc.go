// Package schedule implements `edri schedule`, which creates, changes and shows schedules.
package schedule
