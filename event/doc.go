// Package event is edri's dictionary: events and their attributes, positions and revisions, names,
// filters, limits, and the one list of error codes. Every other package uses these types; this one
// imports no other package of edri.
//
// # Events
//
// An [Event] is a CloudEvent 1.0. Its bytes, on the wire and in the journal, are the CloudEvents
// protobuf format. They are written (AppendEvent) and checked (CheckEncoded) once, when the event
// enters edri, and never change after that. To look inside, read a [Header], whose fields alias the
// bytes.
//
//	CloudEvent
//	1 id            string     1..2048 bytes, a name
//	2 source        string     1..2048 bytes, a name and a URI reference
//	3 spec_version  string     "1.0"
//	4 type          string     1..255 bytes, a name
//	5 attributes    map        name -> typed value, at most 64, 64 KiB together:
//	                           subject, time, datacontenttype, dataschema, extensions
//	6 binary_data   bytes  \   at most one of the two;
//	7 text_data     string /   8 proto_data is refused
//
// AppendEvent writes the fields in the order of their numbers and the attributes in the order of
// their names. Readers accept any order, but refuse a repeated field, attribute or value, because
// two decoders could read it differently. Data is written as text_data if the content type is a
// text type (see isTextType) and the bytes are UTF-8, else as binary_data; both mean the same.
//
// # Stricter than CloudEvents
//
// Times are kept in UTC with nanoseconds, in the years 1 to 9999, and the very first instant of
// year 1 (Go's zero time) is refused. A source is refused if it holds a character that RFC 3986
// never allows, such as a space; letters beyond ASCII are accepted, as in RFC 3987. Attribute names
// may have up to 255 characters. correlationid, causationid and partitionkey are names, and
// edrikind is one of the four kinds. edristream, edriposition, edrirevision and edristamp are set
// by the server. It refuses them from clients on the wire, and they are dropped when an exported
// event is read from JSON. In JSON, the server also adds edriactor and edricause, which are dropped
// in the same way. So are edriorigin and edriroute, if they come from a server (Event.NamesOrigin).
//
// # JSON
//
// Data with a JSON content type, or with no content type, is written as JSON in the member "data".
// Event.Data holds it as compact JSON text. Nothing else in the text changes, so numbers keep all
// their digits. Other text is written as a string in "data", and all other data in "data_base64".
// Extension values that JSON has no type for (binary, URI, timestamp) become strings.
//
// # Fingerprints
//
// A [Fingerprint] tells whether two events with one (source, id) are the same event.
// It does not depend on the format that the event came in; Header.Fingerprint lists
// the parts that it covers. Its layout is part of the replicated state: it must
// never change.
//
// # Errors
//
// Every error of a request is an [*Error] with one of the codes listed in this package. Messages
// name the mistake and quote the offending value, cut to a readable length.
package event
