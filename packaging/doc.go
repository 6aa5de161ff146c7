// Command packaging writes the folder dist: archives, Linux packages, container images, examples, and the
// packages for Python and Node. `make dist` runs it, and `make dist-check` runs its tests, which
// install and use what it wrote.
//
// It is a module of its own, and `make test-all` leaves it out, because its libraries are large.
//
// Invariants:
//
//  1. The same commit gives the same bytes, with the same version of Go. Every time in a
//     file is the commit's time. No path, user, host name, umask or time zone gets in.
//  2. All formats of a platform hold the same two binaries.
//  3. The version is that of internal/base/release. The SDKs' manifests must agree with it. The Linux packages add
//     the commit's time as their release, so a later commit upgrades an earlier one.
//  4. A dependency whose licence is missing or unknown fails the build.
//  5. SHA256SUMS is written last. A folder without it is incomplete.
package main
