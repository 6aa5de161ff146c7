// Package schema has typed names of event types. Programs that send events and programs that handle
// them share these names.
//
//	const (
//		OrderSeen  = schema.Notification[Seen]("order.seen")
//		PlaceOrder = schema.Request[Order, Receipt]("order.place")
//	)
//
// Such a value makes events of its type and reads their data. The compiler then finds a program
// that sends another type of data than the others expect. Packages client and managers take these
// values: client.Append and client.Call send such events, managers.HandleEvent and
// managers.HandleRequest handle them.
//
// Data is JSON. There are two exceptions: []byte means raw bytes, and struct{} means no data.
//
// The package has no third-party dependencies, since any program may import it. Package
// schema/check derives JSON Schemas from these values, by which a cluster checks the events.
package schema
