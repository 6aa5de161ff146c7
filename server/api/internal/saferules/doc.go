// Package saferules gives every client's commit the options that make it safe, so that no SDK, command or HTTP caller
// has to ask for them.
//
// The node that receives a commit sets the options before the commit is proposed. Apply only sees the options, so
// stored entries keep their meaning, and the rules also hold while the feature level is held.
//
//	operation                               option
//	an append beside other changes          fail_if_duplicate
//	a start with the policy USE             same_workflow, also in a schedule or a new target
//	an update of a run                      same_name
//	a subscription without on_loss          on_loss is alarm
//	a repeat of an event with a plain id    no id_per_time; see cron.RepeatsPlainID
//
// The package also refuses definitions that are certainly mistakes. It compares them with the node's own state, which may
// lack a change of the same moment.
//
// A malformed commit stays as it is, and the node's checks refuse it later.
package saferules
