// Package console is the web page for operators and developers. docs/operate/console.md is the user's manual.
//
// The console calls the public API through package client, with the rights of its user. It renders
// every page on the server. One script moves between pages, keeps them current and opens dialogs.
//
//	handler.go    routes, headers, compression; prefix.go moves addresses under a proxy's path
//	session.go    who calls: the cookie, the ticket, logging in and out
//	visit.go      one request, and its user's rights
//	page.go       the table of pages; sections.go has the navigation
//	concerns.go   what needs a person, for the overview and the navigation's badges
//	action.go     the table of actions and their dialogs; once.go lets the same input take effect once
//	problem.go    an error's picture
//	memo.go       results that are too costly for every request
//	search.go     a search of events that takes many requests; search_*.go keep, count and draw it
//	format.go, data.go, chart.go    what templates call
//	list.go       the count, order, time range and pages of a list
//	forms.go, quantities.go, difference.go, mistake.go    what several pages share
//
// Each other file has pages or their actions, which it adds in init. A page's template is in templates/.
//
// # Invariants
//
//   - GET changes nothing.
//   - Every page is live: the script asks for it again every two seconds. So a page reads a bounded
//     amount, however much the cluster holds. No connection stays busy between two requests.
//   - A count says so if it lacks events. A kept search never shows the row or the value of a deleted event.
//   - What a page shows can be typed back: times have all their digits, and fields read numbers and ages as pages write them.
//   - All data is text. Templates escape it, and hidden characters become visible (escape.go). Package shell writes all commands.
//   - The console hides an action that its user lacks, but only the node enforces rights.
//   - A cookie alone gives nothing. See session.go.
package console
