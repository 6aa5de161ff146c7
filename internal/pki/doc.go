// Package pki makes the certificates of a cluster and reads them.
//
// A cluster has an authority of its own, which signs two kinds of certificates. Both name
// their holder in a URI, so that nobody depends on host names or common names:
//
//	edri://node/NAME      a node: server and client of both ports
//	edri://client/NAME    a program or a person: client of the API alone
//
// They stand in folders of three PEM files:
//
//	ca.crt                      the authorities that the holder trusts, one or more
//	node.crt, node.key          or client.crt, client.key
//	ca.crt, ca.key              the authority's own folder, which stays off the nodes
//
// [Credentials] reads such files again when they change, so that certificates are replaced
// without a restart. Files that do not fit together, such as a certificate whose key is not
// written yet, leave the last good ones in force.
//
// Keys are ECDSA P-256. A key is known by the SHA-256 of its public part ([KeyHash]): with it
// a lost key is revoked, together with all certificates that were made for it.
package pki
