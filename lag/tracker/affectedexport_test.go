package tracker

const DeliveryTimeout = deliveryTimeout

// Writers returns the number of applications that the tracker remembers.
func (t *AffectedTracker) Writers() int { return len(t.writers) }
