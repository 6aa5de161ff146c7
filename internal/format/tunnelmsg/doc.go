// Package tunnelmsg has the messages of tunnels. Users know its types by their aliases in package schema.
package tunnelmsg
