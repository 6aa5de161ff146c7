// Package overview is the console's section for the overview, and the pages that say what to do in an incident.
package overview
