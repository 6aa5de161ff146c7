// Package coretest helps tests to make small state machines.
package coretest
