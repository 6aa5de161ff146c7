// Package subconfig decodes and checks the config of a subscription, and derives its journal query and its ordering
// keys. It reads no state.
//
// The cluster replaces a config as a whole. So a client reads the config, changes the settings that it can name, and
// sends everything back, including the fields that its version does not know. That works with older and newer nodes,
// while a mask of fields would need a feature level. But the merge is not atomic, and can undo an operator's change of
// the same moment. A config without a target keeps the stored target, because a dropped target would stop the pushes
// silently.
package subconfig
