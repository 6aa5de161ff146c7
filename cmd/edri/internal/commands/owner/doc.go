// Package owner has the commands of `edri owner`, which show and erase all data of one person or tenant.
package owner
