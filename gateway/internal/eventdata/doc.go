// Package eventdata turns the fields of a request into the data of an event.
//
// A form has only strings, so the schema of the event's [Type] converts them. Package schema/check validates
// the result. A client therefore gets all errors at once, before the gateway sends anything to the cluster.
// [Components] has the same schemas in the form that OpenAPI needs.
package eventdata
