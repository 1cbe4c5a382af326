package txn

// Forget deletes a transactional ID's state without ending its transaction, as
// if the log had lost its records (litmus test 29). It writes a tombstone and
// removes the ID from memory immediately. Operations in flight, such as
// markers, continue. It reports whether this coordinator knew the ID.
func (c *Coordinator) Forget(transactionalID string) bool {
	s, ok := c.shards[c.PartitionFor(transactionalID)]
	if !ok || s.loading || s.transactions.get(transactionalID) == nil {
		return false
	}
	s.transactions.remove(transactionalID)
	c.env.Log.Append(s.partition, []Record{{Key: encodeKey(transactionalID)}}, requestTimeout, func(error) {})
	return true
}
