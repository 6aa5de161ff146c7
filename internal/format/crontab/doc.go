// Package crontab parses cron expressions, and says in words when they fire.
//
// The scheduler and the console use the same parser, so the words describe the times that the scheduler uses.
// The package knows no time zones, and has no state.
package crontab
