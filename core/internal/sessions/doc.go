// Package sessions keeps the client sessions, which make the retry of a commit safe.
//
// A session has the sequence number of its last executed commit, and the results that its client may ask for again. A
// session with a name is called a producer. Apply works on a Table, and views use a Reader.
package sessions
