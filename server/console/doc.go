// Package console is the web page for operators and developers. docs/operate/console.md is the user's manual.
//
// The console calls the public API through package client, with the rights of its user. It renders
// every page on the server. One script moves between pages, keeps them current and opens dialogs.
//
// This package has the routes, the sessions and the frame around a page. Each folder below imports only later ones:
//
//	internal/sections/NAME   the pages and actions of one section; navigation.go adds them to the catalog
//	internal/search          a search of events that takes many requests
//	internal/ui              what sections are made of: a visit, pages, actions, dialogs, forms and lists
//	internal/health          what needs a person, for the overview and the navigation's badges
//	templates                the HTML of all pages
//	internal/show            writes values, errors and addresses for people
//
// The script and the style sheets are in static.
//
// # Invariants
//
//   - GET changes nothing.
//   - Every page is live: the script asks for it again every two seconds. So a page reads a bounded
//     amount, however much the cluster holds. No connection stays busy between two requests.
//   - A count says so if it lacks events. A kept search never shows the row or the value of a deleted event.
//   - What a page shows can be typed back: times have all their digits, and fields read numbers and ages as pages write them.
//   - All data is text. Templates escape it, and hidden characters become visible (internal/show/escape.go). Package shell writes all commands.
//   - The console hides an action that its user lacks, but only the node enforces rights.
//   - A cookie alone gives nothing. See session.go.
package console
