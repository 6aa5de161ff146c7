package workflows

// ForgetQueue undoes NewQueue, so that later workers of the process do not declare the queue.
func ForgetQueue(name string) { programQueues.Delete(name) }
