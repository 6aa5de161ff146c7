// Package rows has the keys and codecs of the workflow engine's rows, and small functions that read and write them.
//
// A row that belongs to one feature has its codec in that feature's package. The table below lists all rows. A
// released layout never changes: add a version instead.
//
// Integers are big-endian (BE8: 8 bytes) or uvarints. Each type's comment gives its layout. A string inside a key has a
// terminator, so that no string is a prefix of another (see attr.AppendOrdered).
//
//	key                                row
//	'd' type                           definition of a workflow: edri.v1.DefineWorkflow
//	'n' type                           with which version its new runs begin, see ../apply/versions.go
//	'i' id                             BE8 number of the last run of an id
//	'h' id 0 BE8 number                an earlier run with the id
//	'r' BE8 number                     run
//	'f' BE8 number                     BE8 number of the last run of a chain, keyed by its
//	                                   first run; only while the chain runs and has several runs
//	'm' BE8 number                     details of a run: attributes, memo, note, parent,
//	                                   scheduled
//	'o' BE8 number                     outcome of a run: result, error
//	'b' BE8 number                     run that needs a worker, see ready.go
//	'e' BE8 number, BE8 n              pending input of a run (an entry of its inbox); see also held.go
//	'S' BE8 number                     counts of a run's unread signals, see ../unread/counts.go
//	'G' BE8 list, name, 0, BE8 order   a start whose signal is unread, see ../unread/starts.go
//	's' BE8 number                     signals stored for a run's successor, see ../apply/carry.go
//	't' BE8 number, BE8 seq            timer; seq 0 is the run's delay, timeout or retention timer
//	'F' BE8 number, BE8 seq            step that is retried or blocks its run, see ../failures/failing.go
//	'q' BE8 number, BE8 seq            open request: BE8 position
//	'C' BE8 number, hash or BE8 seq    call: position of its first request, see ../calls/calls.go
//	'p' BE8 position                   open request by its position: BE8 number, BE8 seq
//	'c' BE8 number, BE8 seq            child: BE8 number, BE8 close policy
//	'g' BE8 number, BE8 seq            work that a retry has kept: BE8 mode, BE8 value; see ../apply/retry.go
//	'L' BE8 number, BE8 seq            a late wait: BE8 selector, BE8 position, BE8 pause; see ../waits/retry.go
//	'J' BE8 number, BE8 selector       where the next wait begins: BE8 time, BE8 position
//	'N' BE8 number, 8 bytes            a spawn that a reset has cut off, see ../apply/spawn.go
//	'a' BE8 number, BE8 seq            start of a child that waits for another's end, see ../apply/child_after_repair.go
//	'u' BE8 number, update id          update and its answer
//	'U' BE8 number, update id          BE8 number of the continued run that has the answer, by
//	                                   the first run of its chain; see ../apply/carry_updates.go
//	'I' BE8 number                     BE8 number under which the rows 'U' of a repaired chain stand
//	'v', 'w', 'k', 'W', 'l', 'j'       waits for events, see ../waits/awaited.go
//	'H' BE8 number                     earlier events that a run or its successor may read, see ../waits/backlog.go
//	'x' field 0 value BE8 number       index, see index.go
//	'z' type 0 BE8 when, BE8 number    run of the type that has ended
//	'y' type                           BE8 count of the type's ended runs
//	'X' type 0 BE8 number              bulk repair, see ../bulk/bulk.go
//	'D' BE8 number                     unfinished work of a run, see ../failures/unfinished.go
//	'E' key of a run                   BE8 number of its last run that has compensated, see ../failures/compensated.go
//	'Z' type                           a person's answers about changed calls; see answers.go
//	'Y' type                           forgotten failures: BE8 count, BE8 stamp; see ../failures/forgotten.go
//	'V' state, BE8 position            deleted runs whose data is yet to be purged, see ../retention/deleted.go and ../retention/late_output.go
//	'Q', 'K', 'A', 'O', 'T', 'B', 'R', 'P'  queues and their permits, see ../queuerows/rows.go
package rows
