// Package clienttest adapts a client to the test suites of packages managerstest and workflowstest.
// So the same tests run against any cluster, over the network or in the same process. Only tests
// import it.
package clienttest
