// Package flow finds where the values of an SQL statement come from, and where they are compared, sorted or computed with.
//
// SQLite has no hook for its operators. But EXPLAIN lists a statement's bytecode, in which aliases, views and
// subqueries are resolved. This package follows each operand back through registers, sorters and temporary tables
// to its origins: columns, constants and calls. It runs nothing.
//
// An operand has the origins of all paths through the program, also of paths that no row takes. An unknown opcode
// gives no origin. The bytecode may change with SQLite's version, so the tests of package sqldb take each trap
// through each form of statement. See https://sqlite.org/opcode.html.
//
// The statement's text would not do, because an alias or a view hides an operand. A function around each operand would
// remove its affinity, its collation and its index. Reading the bytecode changes no result.
package flow
