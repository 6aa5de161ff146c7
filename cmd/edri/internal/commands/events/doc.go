// Package events implements `edri events`, which appends, imports, exports, reads and follows events.
package events
