// Package sql implements `edri sql`, which queries events, keys and runs with SQL.
package sql
