// Package access is the console's section for principals, roles and tokens.
package access
