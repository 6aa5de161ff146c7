package replayrules

// InputsMark is the version mark from which on a step's input may be larger than an event. A run without it may
// have caught the error about such an input, and must get that error in each replay.
const InputsMark = "edri.inputs"
