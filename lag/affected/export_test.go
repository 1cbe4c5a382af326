package affected

const DeliveryTimeout = deliveryTimeout

// Writers returns the number of applications that the tracker remembers.
func (t *Tracker) Writers() int { return len(t.writers) }
