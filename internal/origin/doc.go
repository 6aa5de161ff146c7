// Package origin says where a copied event comes from, and which history two epochs of a cluster share.
//
// A cluster's id is its first epoch, so it survives a restore. An origin is a string that stands
// beside a copied event in the journal:
//
//	uvarint position in the first cluster | 8 bytes of way | id of the first cluster | id of the second … 16 bytes each
//
// The last id is the cluster from which the event came here. The number of ids is the number of
// links that the event has crossed. The empty origin says that the event was appended here.
//
// The way is a hash of the epoch in which the event was appended, and of each link that it has crossed.
// Events with the same way and ids arrive in the order of their positions. So an event that does not
// have the highest position so far has arrived before. A request has no way.
package origin
