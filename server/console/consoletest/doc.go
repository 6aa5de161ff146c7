// Package consoletest fills a cluster with something of every kind that the console shows, in every state
// for which it offers an action. The console's own tests and the tests in a browser use it.
//
// When Fill returns, the scene stands still: retries are an hour away, and no schedule is due. Its members
// and workers run until the test ends.
//
// OpenShop runs one workflow with a charge and a refund, for the tests of repairs.
package consoletest
