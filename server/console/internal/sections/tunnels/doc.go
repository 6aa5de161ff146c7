// Package tunnels is the console's section for tunnels.
package tunnels
