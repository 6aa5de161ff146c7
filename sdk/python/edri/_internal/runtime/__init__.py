"""What the SDK reads from the interpreter and the process."""
