// Package subconfig decodes and checks the config of a subscription, and derives its journal query and its ordering
// keys. It reads no state.
package subconfig
