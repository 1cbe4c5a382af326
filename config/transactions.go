package config

import "time"

// Transactions is how transactions are looked up and counted.
type Transactions struct {
	// LookUpAfter is how long a last stable offset must have stood still before
	// what holds it is looked up.
	LookUpAfter time.Duration
	// CensusInterval is the least time from one census of transactional ids to
	// the next.
	CensusInterval time.Duration
	// Applications names the application of a transactional id; never nil.
	Applications *Applications
}

var transactionSettings = []setting{
	duration("transactions.look_up_after", "transactions.look-up-after", "How long the last stable offset of a partition must have stood still below the high watermark before the transaction that holds it is looked up. After a start, all that are below are looked up at once.",
		func(c *Config) *time.Duration { return &c.Transactions.LookUpAfter }, time.Second, time.Hour),

	duration("transactions.census_interval", "transactions.census-interval", "Least time from one count of the transactional ids that coordinators know to the next. It costs two requests a broker.",
		func(c *Config) *time.Duration { return &c.Transactions.CensusInterval }, time.Minute, 24*time.Hour),
	applications("transactions.applications", "transactions.applications", "What makes the label `application` of a transactional id: the first entry that matches the whole id counts. An entry is a regular expression with one group, the application's name, or one of the ready patterns `streams`, `flink`, `connect`, `spring`, `kubernetes` (the names of pods) and `plain` (an id without a digit is the name). What no entry matches, and what goes beyond 200 names, is `other`.",
		func(c *Config) **Applications { return &c.Transactions.Applications }),
}

func defaultTransactions() Transactions {
	return Transactions{LookUpAfter: 10 * time.Second, CensusInterval: time.Minute, Applications: defaultApplications()}
}
