// Package secrets reads the files of a node's secrets directory.
//
// Links and pushes name their secrets and never hold them, so no secret is in the Raft log or in a
// backup. Whoever names a secret needs the right to use it, see core.Secrets.
//
// A site's webhooks name secrets too. The operator deploys a site, so they need no right.
//
// Invariants:
//
//   - A name has no separator and does not begin with a dot, so it never leaves the directory.
//     Symbolic links are followed: only the operator can make them, and Kubernetes mounts secrets so.
//   - No error quotes the content of a file.
//   - A changed or deleted file takes effect within a second.
//
// Any goroutine may call every function.
package secrets
