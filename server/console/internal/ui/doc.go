// Package ui has what the console's sections are made of: pages, actions, dialogs, forms and lists.
//
// A section adds its pages and actions to a [Catalog]. Their functions get a [Visit], which is one request with the
// client and the rights of its user. A visit knows nothing of sessions, and cannot write the answer.
package ui
