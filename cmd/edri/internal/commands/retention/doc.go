// Package retention implements `edri retention`, which sets how long events are kept and erases events.
package retention
