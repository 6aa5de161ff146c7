// Package origin says where a copied event comes from, and which history two epochs of a cluster share.
//
// A cluster's id is its first epoch, so it survives a restore. An origin is a string that stands
// beside a copied event in the journal:
//
//	uvarint position in the first cluster | id of the first cluster | id of the second … 16 bytes each
//
// The last id is the cluster from which the event came here. The number of ids is the number of
// links that the event has crossed. The empty origin says that the event was appended here.
package origin
