// Package events implements `edri events`, which appends, imports, exports, reads and follows events, and
// `edri audit`, which reads the events of the audit log.
package events
