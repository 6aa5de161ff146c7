// Package outage decides when a failure that edri keeps retrying is worth a warning in the log.
//
// Planned starts and stops of nodes cause short failures, which need no operator. So a failure gets a warning only
// after it has lasted for some time. If it goes on, the warning is repeated rarely.
package outage
