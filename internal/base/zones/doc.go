// Package zones has the rules of time zones as the system tells them today. Two nodes may know
// different ones: apply must not use it.
package zones
