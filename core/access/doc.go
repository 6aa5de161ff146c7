// Package access is the replicated state machine of roles, tokens, revoked keys and the console's sessions.
//
// The cluster's own operations change it: only nodes propose them, after the API has checked
// the caller. Each node keeps all rows in memory, since every request needs them. That memory never
// changes; a change replaces it. So any goroutine may ask, and none waits.
//
//	entry ──apply──▶ rows ──note──▶ Observe ──▶ memory ◀── Of, Token, Revoked
//	                   └──── after a start or a snapshot: Opened ────▲
//
// The memory is as new as the entries that this node has applied, and changes before views show them.
// When a proposal returns without an error, its node obeys the change; the other nodes do a moment later. A node that
// starts obeys all changes that it had written to its disk, and learns of later ones with its
// first entries. One that fetches a damaged state anew knows nothing until it has that. So the API
// has a node catch up before it relies on the memory; see server/api/internal/auth/stale_rights.go.
//
// # Rows
//
// Their layouts stand beside their types.
//
//	key                      row
//	'n' kind                 uvarint number of rows of that kind
//	'r' name                 role; the ready-made ones have none
//	'b' principal            its roles; without a row firstBindings hold
//	'f' number               a role as some principals had it before a change; see Access.FormerRights
//	'p' principal            a user of single sign-on: name, groups and lock
//	's' id                   a session of the console: its secret and principal
//	't' SHA-256 of a token   name, and when it was made and ends
//	'x' SHA-256 of a key     revoked key
//
// Apply keeps rows. Rights are checked where commits enter, so that a later version may know
// more verbs and objects. Each operation that takes something away begins an edition of the
// rights, so that nothing follows it that was checked before; see core/seal.go.
//
// # Groups
//
// The first request with a newer OpenID token commits the token's groups, and permissions are then looked up by the
// principal alone. Reading the groups from each request's token would not work: pushes, links and kept tunnels act for
// a person without a token, and an old token would keep a group that a newer token has lost. The provider never reports
// that a person has left, so an administrator must lock that person out. A lock is not a role, because roles only add
// permissions.
package access
