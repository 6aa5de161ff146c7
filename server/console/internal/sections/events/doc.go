// Package events is the console's section for the search of events, one event and its story.
package events
