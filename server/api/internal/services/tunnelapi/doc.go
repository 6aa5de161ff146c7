// Package tunnelapi has the handlers for the services Tunnels and TunnelOutput.
package tunnelapi
