// Package nodeconsumer has the features of client.Consume that only nodes and hosts use.
//
// These are two more ways to settle a delivery, and a call when a member has joined. None of them is
// promised to users, and other clusters ignore them.
package nodeconsumer
