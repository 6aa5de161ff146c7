// Package login tells for whom a token of an OpenID issuer speaks.
//
//	issuer ──keys──▶ Issuer ──▶ file of the node, for a start while the issuer is down
//	token of a caller ──▶ Holder ──▶ name
//
// The node trusts the issuer's signature alone, so it never asks the issuer about a token. It fetches
// the keys at the start and every few minutes, and when a token names a key that it does not know. A
// key that the issuer has retired is gone with the next fetch. While the issuer does not answer, the
// last keys stay in force.
//
// Only asymmetric signatures count: a symmetric one could be made by everybody who knows the issuer's
// public key. Times are compared with the cluster's clock, so a node whose own clock is wrong refuses
// and accepts the same tokens as the others.
//
// For the console, it also leads a person through the issuer's code flow, which ends with such a token.
package login
