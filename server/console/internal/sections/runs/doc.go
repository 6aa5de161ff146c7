// Package runs is the console's section for workflows, runs, their failures and workers.
//
// The files run*.go have one run's page, runs*.go the lists and the changes of many runs, and failures*.go the failures
// and their bulk repairs.
package runs
