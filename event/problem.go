package event

// ProblemGivenUp is the type of the problem (RFC 9457) with which edri itself answers a request
// whose handlers have failed and will not be called again.
const ProblemGivenUp = "urn:edri:problem:given_up"

// ProblemNoResponder is the type of the problem with which edri itself answers a request that
// its links offered to other clusters, if none of these has a subscription for it.
const ProblemNoResponder = "urn:edri:problem:no_responder"

// ProblemGone is the type of the problem with which edri answers a repeated request whose work is done,
// or may be, if the response is no longer stored.
const ProblemGone = "urn:edri:problem:gone"
