// Package types is the console's section for event types.
package types
