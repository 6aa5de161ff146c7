// Package cloudevents serves the plain HTTP routes under /v1/events.
// It takes CloudEvents, and sends them as a batch, as lines of JSON or as server-sent events.
//
// An answer in HTTP/1.0, which nginx speaks to a node by default, ends with its connection, so a cut looks like the
// end. The header Edri-Mark-End therefore makes each cursor of a read say whether the read has ended. It is a header,
// because nodes refuse parameters that they do not know. For other callers, the node holds back the last two bytes of
// each group of lines, so that a cut shows as a broken line.
package cloudevents
