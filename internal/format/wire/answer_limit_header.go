package wire

// AnswerLimitHeader has the size in bytes of the largest answer that a caller accepts, in the binary form.
// It also asks for pages: a list may end early, with its field "more" set.
const AnswerLimitHeader = "Edri-Max-Answer"
