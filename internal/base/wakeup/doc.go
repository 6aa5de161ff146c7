// Package wakeup tells a goroutine that it has work, without waiting for it.
package wakeup
