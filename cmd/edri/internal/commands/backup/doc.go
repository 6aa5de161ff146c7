// Package backup implements `edri backup`, `edri archive`, `edri restore` and `edri inspect`, which save,
// check and restore the data of a cluster.
package backup
