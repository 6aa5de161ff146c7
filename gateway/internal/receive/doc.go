// Package receive reads the fields of a request from its path, query and body, and writes its files to the spool.
// It never calls the cluster. Package eventdata converts and checks the fields afterwards.
package receive
