// Package rpcnames has the names of the protocol's services and procedures. make generate writes them.
//
// edri does not use the code generator of connect-go. It writes a generic client and handler for each procedure, which
// are very slow to compile and to link.
package rpcnames
