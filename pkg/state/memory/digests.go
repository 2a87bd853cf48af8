package memory

// HasDigests reports whether any record depends on the hash of a gang's spec.
func (m Memory) HasDigests() bool { return len(m.Health)+len(m.FailedStarts) > 0 }
