// Package meetings is the table of meetings: each feature meets each event of a cluster's life.
//
// A row (rows_test.go) is one way to have a piece of work done. A column (columns_test.go) is an event,
// such as a restore, that comes while some pieces are done, some are under way and some wait. The judge
// is a bank outside edri that drops repeated idempotency keys (bank_test.go). In each cell it must book
// each piece once. A piece may be missing only if the column destroys it and edri has told a person.
//
// A new feature adds a row, and so meets every column. A row says why a cell makes no sense.
//
//	go test ./integration/meetings -run TestTable/pushes/restore
//	EDRI_SOAK=1 go test ./integration/meetings -run TestSequences -meetings.seed 7
package meetings
