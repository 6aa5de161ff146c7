// Package scheduleapi has the handlers for the services Schedules and Delayed.
package scheduleapi
