package replayrules

// Lossless refuses a value that would not arrive as it was sent. A run with earlier rules sends it.
const Lossless = 5

// ValuesMark is the version mark from which on an SDK decodes a run's values exactly. The SDK records it at the first
// value that it used to change. That point depends on the code's types, so a replay does not compare it.
const ValuesMark = "edri.values"
