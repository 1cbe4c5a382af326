// Package guess has the guesses about what a group intends. Kafka shows the same for a dead service, a finished
// test and a job between two runs, so each of them can be wrong. Do not add one: an operator who needs certainty
// declares the group (docs/concepts/paging.md).
//
// The guesses with a star also apply to declared groups. Everything else about a declared group is decided in
// package groupstate. Its waits are still learned here, so that a reload can remove the declaration.
//
//	  evidence                              guess                      effect                               file
//	  ------------------------------------  -------------------------  -----------------------------------  -------------
//	  past waits for a commit               they are usual             a commit is late after 1.5 of them   rhythm.go
//	  too few waits so far                  it may be a rare job       its expectation is Provisional       rhythm.go
//	  it ran at the start, has worked for   it is a service or a job   DutyExpected: a stop pages           duty.go
//	  two hours, or keeps returning
//	  members keep joining without commits  it is in a crash loop      DutyTrying: a stop pages             duty.go
//	  it has worked for a shorter time      it may be a test           DutyLikely, DutyUnproven: a ticket   duty.go
//	  records have waited for GroupSeen     it was retired             DutyLapsed, DutyNone: the page ends  duty.go
//	* it was never seen to run              it may be abandoned        DutyUnknown, until a record waits    duty.go
//	* a similar name took over its topics   a release has renamed it   DutyReplaced: a ticket               successor.go
//	* it commits, and has no members        it assigns its partitions  it can be blocked or caught up       attendance.go
//	* how often it commits without members  it may have read ahead     a deletion is no loss yet            attendance.go
//	* a topic regains its member in turns   its listener is scheduled  the topic's ticket comes later       schedule.go
//	* it stays exactly one record behind    it commits that record     its position is one offset higher    lastrecord.go
package guess
