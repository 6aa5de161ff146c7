// Bank keeps accounts as events: a program for docs/guides/events/event-sourcing.md, which explains it.
package main
