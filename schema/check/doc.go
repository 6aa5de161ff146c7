// Package check reads event types and holds the data of events to their schemas.
//
//	types file ──Parse──▶ File ──▶ Type ──CheckData──▶ nil, or where the data does not fit
//	                                │ ▲
//	                         Encode ▼ │ Decode
//	                        bytes of the replicated state
//
// Derive makes a Type of a Go value of package schema. Compare names the changes by which the next
// version of a type would refuse data that the last one accepts. A File writes itself as YAML again,
// and as a description by AsyncAPI.
//
// # Schemas
//
// A schema is JSON Schema 2020-12, or of an older draft if 2020-12 can say the same (draft.go). The
// keywords are listed in keywords.go. Other keywords are refused unless they begin with x-, because a
// misspelt keyword would check nothing. format and content* are notes. Patterns are regular expressions of the
// syntax RE2, with the escapes of ECMA-262.
//
//	schema as written ──read──▶ nodes ──survey──▶ bundle ──▶ scanner or library, AsyncAPI, Type.Bundle
//	        │                     │
//	      Encode               Compare
//
// A reference leads into its own schema, or to the schemas of the same file: no other document is ever
// loaded (reference.go). The survey resolves the references, and makes a bundle in which each is
// #/schemas/NAME. So the scanner and the library know nothing of $id, anchors and drafts.
//
// A [Type] holds all schemas that it refers to, as they were written, so that its bytes stand alone.
// Each node compiles these bytes. Whoever lets this package accept more must make package registry
// demand a new feature level for those schemas (core.Operation.SinceFor).
//
// # Data
//
// Only JSON is checked. It must be text that every decoder understands alike: UTF-8, no name twice
// in an object, no half of a surrogate pair, numbers of at most 400 characters and with exponents
// up to 400, at most 64 levels deep. Properties that a schema does not name are allowed, unless it
// says otherwise.
//
// # Time
//
// Schemas and data come from users, and a node checks them. Everything has a bound: the size of a
// file and of a type, the number of schemas, how far they hand on one value, the size of patterns,
// the steps of a check, the work of a comparison. Whatever exceeds one is refused with an
// error that names it.
//
// # Two ways to check
//
// Most schemas have plain keywords alone: type, properties, required, enum, bounds, items and the
// like. For them the scanner goes over the bytes once, without building values (scan.go). Any other
// keyword in a schema, or in one that it refers to, sends all of its data to the package jsonschema,
// which takes about twenty times as long. Both give the same answer for the same data: a fuzz test
// and a property test compare them.
//
// Traps of jsonschema 6.0.3 that this package avoids:
//
//   - Its compiler loads file: references from the disk (noLoader).
//   - An extension of its vocabulary does not see the work under not and if, which can double with
//     each level of the data. So the steps are counted by a format (rewriter).
//   - It compares a value with each item of an enum. So a format looks the value up (rewriter.values).
//   - It ends the program for a number with an exponent beyond a million (reader.number).
//   - The place of an error of propertyNames is often that of another object (collect).
//   - The time to compile grows with the square of the number of schemas (maxSchemas).
//
// # Reasons
//
// The scanner knows only the plain keywords, because keywords such as unevaluatedProperties need the answers of all
// others, and few schemas have them. Schemas are stored as written, so that exports and errors match the user's file.
// $dynamicRef is refused, because its target depends on the data, and a bundle cannot name it. Patterns run in a loop
// that counts its work, which package regexp cannot do. If Compare finds no proof within its bound of work, a change
// counts as a break.
package check
