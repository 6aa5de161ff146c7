// Package accounts keeps the users of a site, their passwords and their login sessions in a bucket.
//
//	users/NAME            a JSON object with the user's fields.
//	names/NAME            reserves the name, also after the other keys are deleted. Only its existence counts.
//	passwords/NAME        pbkdf2_sha256$ITERATIONS$SALT$BASE64, as Django writes it
//	sessions/NAME/DIGEST  the SHA-256 of the password's hash at login. The key's time to live ends the session.
//
// A token is NAME:SECRET, and DIGEST is the SHA-256 of its random secret. So neither the bucket nor the
// history has anything with which a reader could log in.
//
// # Invariants
//
//   - A session is valid only while its key, the user and the password exist, and the password is unchanged. So one put
//     ends all sessions of a user, also a session that begins at the same time with the old password.
//   - A sign-up fails if the name has a user, a password or a reservation. Sites find a user's data by the name, so a
//     new user with an old name would get the former user's data.
//   - Each check reads the keys linearizably. No gateway admits a session after its end.
//   - Only the store chooses tokens, and each login gets a new token.
//   - Each change is one commit.
//   - A wrong name costs the same time and gets the same error as a wrong password.
//
// # Limits
//
// A hash takes about a tenth of a second, and a gateway may run inside a node. So a [Limiter] gives the hashes
// at most half of the processors, and bounds the callers that wait, also for each address. It counts wrong
// passwords too.
//
// # Reasons
//
// Accounts are a part of the gateway, so that no site owns a copy of code that must have no mistakes. Sessions are
// keys, because signed cookies need a secret at all gateways and cannot be ended. PBKDF2 is in Go's standard library,
// and needs no memory that a flood of logins could take from a node. A hash names its algorithm, so another algorithm
// can follow.
package accounts
