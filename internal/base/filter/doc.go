// Package filter is the language in which users select runs and events.
//
//	or        = and { "or" and }
//	and       = part { "and" part }
//	part      = "not" part | [ "unchecked" ] "(" or ")" | "exists" field | field compare value |
//	            field "in" "(" value { "," value } ")" | field ( "prefix" | "contains" ) text
//	field     = name { "." name | "[" ( index | text | "*" ) "]" }
//	compare   = "=" | "!=" | "<" | "<=" | ">" | ">="
//	value     = text | number | "true" | "false" | "null"
//	text      = '"' ... '"' | "'" ... "'", in which \ stands before \ or a quotation mark
//
// A missing value, or a value of another type, is neither equal, less nor greater. a != b means
// not (a = b). A time is a text that event.ParsePast reads.
//
// Parse reads this syntax. Package workflows/engine/internal/listing gives it the fields of runs, and ParseWhere the fields of events:
//
//	data.a.b, data.a[0], data["odd name"]   a value in the data
//	data.a[*].b                             the comparison holds for any element
//	id, type, source, subject, stream       text
//	ext.NAME                                the canonical text of an extension
//	time                                    the event's own time; a comparison uses the stamp if it has none
//
// No event makes a filter fail. Data has no fields unless its content type is JSON, and all of it is valid
// JSON in UTF-8, at most 10,000 levels deep. Of repeated names the last counts. Numbers are compared
// as decimal text, so they are never rounded or expanded. Texts are compared by their bytes.
//
// In a Where, <, <=, > and >= convert: a number and a text that is a number compare as numbers, and two
// texts that are times compare as times. Equality never converts.
//
// Subscriptions store their filters as text. So a filter that was valid must stay valid, with the same meaning.
// Where.Strict gives the meaning of the filters that were stored before conversions.
//
// Findings count the events whose values a Where has misread. Where.Refusal turns them into an error, and
// Where.Warnings into words for a reader that must not stop. Only a Where has unchecked(…), which keeps the results
// of its comparisons, and gives no findings.
//
// A Where and a Path never change, and goroutines may share them. A Cache belongs to one goroutine.
package filter
