// Package certs implements `edri certs`, which creates, renews and revokes certificates.
package certs
