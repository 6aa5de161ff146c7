package replayrules

// OldWorker is the message with which nodes and hosts refuse a worker that would begin runs with older rules.
const OldWorker = `this worker would begin runs with the rules of edri 0.6, which is not supported: ` +
	`upgrade its SDK, or declare defaults="0.7" with the SDK of 0.7.0`
