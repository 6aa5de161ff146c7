// Package rpcnames has the names of the protocol's services and procedures.
//
// make generate copies them from api/edriv1/edriv1connect. That package also has a generic client and handler for each
// procedure, which are very slow to compile and to link. So only tests import it.
package rpcnames
