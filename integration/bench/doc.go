// Command bench starts three nodes on this machine, measures them, and ends them.
// make bench runs it. The flag -only names the parts to measure, and -h lists them.
// A part that compares two cases measures them in turn, so that both meet the same
// load of the machine.
package main
