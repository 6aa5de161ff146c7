// Package shell writes the commands that edri offers to people.
//
// Strangers choose names, ids and values. So a command must mean the same for any of them: the shell
// must expand nothing, edri must take no argument for a flag, and the reader must see every character.
package shell
