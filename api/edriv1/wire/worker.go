package wire

// WorkerHeader has the fields of a worker's first frame that the workers and hosts of 0.7.0 send
// outside of that frame: base64 of an edri.v1.WorkRequest.
const WorkerHeader = "Edri-Worker-Bin"
