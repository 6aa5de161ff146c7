// Package lockouts raises an alarm if work waits after a worker or a consumer was refused for a missing permission.
//
// A refusal alone is no alarm, because any caller can cause one. The node that refused the caller remembers the
// refusal, and asks the leader whether the workflow or subscription stands still. Refusals are kept only in
// memory. After a restart, the alarms for unattended runs and stuck subscriptions still report the waiting work.
package lockouts
