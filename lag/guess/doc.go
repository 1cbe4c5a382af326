// Package guess has the guesses about what a group intends. Kafka shows the same for a dead service, a finished
// test and a job between two runs, so each of them can be wrong. Do not add one: an operator who needs certainty
// declares the group (docs/concepts/paging.md).
//
// In the table, "it" is the group. An effect is a field of the view, from which the judge chooses the alerts.
// The guesses with a star also apply to groups with a declared interval, and package groupstate decides
// everything else about those. Their waits are still learned here, because a reload can remove a declaration.
// A group of a declared application has no successor, and without an interval it gets its expectation from here.
// A group with only Policy.FixedStillAfter has lag.Declared, but gets its duty from here.
//
//	  evidence                               guess                            effect                                  file
//	  -------------------------------------  -------------------------------  --------------------------------------  -------------
//	  past waits for a commit                they are usual                   a commit is late after 1.5 of them      rhythm.go
//	  too few waits so far                   it may be a rare job             its expectation is Provisional          rhythm.go
//	  its commits used to be prompt          it has slowed down               Slowed: its usual wait excuses no lag   topic.go
//	  it ran at the start, or for two hours  it is a service                  DutyExpected: a stop pages              duty.go
//	  it keeps returning after pauses        it is a scheduled job            DutyExpected: a stop pages              duty.go
//	  members keep joining without commits   it is in a crash loop            DutyTrying: a stop pages                duty.go
//	  it has worked for a shorter time       it may be a test                 DutyLikely, DutyUnproven: a ticket      duty.go
//	  records have waited for GroupSeen      it was retired                   DutyLapsed, DutyNone: the page ends     duty.go
//	  it has replaced a service              it is that service               its stop pages as the old one would     successor.go
//	* it was never seen to run               it may be abandoned              DutyUnknown, DutyUnproven at first      duty.go
//	* it appeared after the start            no earlier exporter knew it      Appeared: it inherits no limit          duty.go
//	* a similar name took over its topics    a release has renamed it         DutyReplaced: a ticket                  successor.go
//	* it was replaced over GroupSeen ago     it was retired                   DutyNone: the ticket ends               duty.go
//	* it commits, and has no members         it assigns its partitions        it counts as running, as Flink does     attendance.go
//	* such a group commits often             it reads ahead of its commits    a deletion is no loss yet               attendance.go
//	* it has worked on a topic for a while   it should read that topic        WorkedFor: a stop there is reported     schedule.go
//	* a topic regains its member in turns    its listener has a schedule      UsualPause: its ticket and recall wait  schedule.go
//	* it stays exactly one record behind     it commits that record's offset  its position is one offset higher       lastrecord.go
//	* it was seen with no record left        it commits the next offset       CommitsNextOffset: one record counts    lastrecord.go
package guess
