package replica

import (
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// sessions serves the fetches of followers' sessions.
type sessions struct {
	*partitions
	ofFollowers map[kafka.BrokerID]*followerSession
}

// followerSession is one follower's fetch session with this leader (KIP-227).
// Each fetch names only the partitions whose position moved. The leader
// examines those and the partitions that changed, so the cost of a fetch does
// not grow with the number of partitions.
type followerSession struct {
	among    *partitions
	follower kafka.BrokerID
	number   uint64
	fetched  acknowledgement
	followed table[followed]
	news     []*followed // partitions that may have changed, in order
	spare    []*followed // empty
	outside  []*followed // whose ISR excludes the follower
	moved    []*followed // those of the last fetch
	reading  reading     // the last one

	waiting bool   // a fetch is waiting for more data (rule D7)
	due     bool   // completes in the next event
	ready   func() // that event
	req     FetchRequest
	done    func(FetchResult)
	timer   *clock.Timer
}

// reading reads a session's changed partitions. The next reading reuses its
// arrays, including the response's. This is safe because a follower applies a
// response before it fetches again, and starts a new session after abandoning a
// fetch.
type reading struct {
	fetch
	got []FetchedPartition
}

// followed is a partition of a session.
type followed struct {
	session *followerSession
	at      FetchPartition
	p       *partition // nil while it is not hosted here

	reported  bool // the following values have been sent
	highest   kafka.Offset
	logStart  kafka.Offset
	hasNews   bool // listed in news
	isOutside bool // listed in outside
}

// fetch responds immediately, or when there is something to report.
func (ss *sessions) fetch(req FetchRequest, done func(FetchResult)) {
	s := ss.ofFollowers[req.ReplicaID]
	if req.Session.Full {
		if s != nil {
			s.end()
		}
		s = &followerSession{among: ss.partitions, follower: req.ReplicaID, number: req.Session.Number, followed: table[followed]{}}
		s.ready = func() {
			if s.due {
				s.respond()
			}
		}
		ss.ofFollowers[req.ReplicaID] = s
	}
	if s == nil || s.number != req.Session.Number {
		done(FetchResult{Err: kafka.ErrFetchSessionIDNotFound})
		return
	}
	s.respond() // a fetch before, if there is one
	s.fetched.atMs = ss.nowMs()
	for _, tp := range req.Session.Forget {
		s.forget(tp)
	}
	moved := s.update(req.Partitions)
	result, enough := s.read(req)
	s.acknowledge(moved)
	if enough || req.MaxWait <= 0 {
		done(s.reported(result))
		return
	}
	s.waiting, s.req, s.done = true, req, done
	if s.timer == nil {
		s.timer = ss.deps.Clock.After(req.MaxWait, s.respond)
	} else {
		s.timer.Reset(req.MaxWait)
	}
}

// meet notifies the sessions that list a partition that it is now hosted.
func (ss *sessions) meet(p *partition) {
	for _, id := range slices.Sorted(maps.Keys(ss.ofFollowers)) {
		if fp := ss.ofFollowers[id].followed.get(p.state.Partition); fp != nil {
			fp.meet(p)
		}
	}
}

// end completes the pending fetch and releases all partitions.
func (s *followerSession) end() {
	s.respond()
	for _, of := range s.followed {
		for _, fp := range of {
			if fp != nil {
				fp.left()
			}
		}
	}
}

func (s *followerSession) forget(tp kafka.TopicPartition) {
	fp := s.followed.get(tp)
	if fp == nil {
		return
	}
	s.followed.remove(tp)
	fp.left()
	drop := func(other *followed) bool { return other == fp }
	if fp.hasNews {
		s.news = slices.DeleteFunc(s.news, drop)
	}
	if fp.isOutside {
		s.outside = slices.DeleteFunc(s.outside, drop)
	}
}

// left implements watcher. It detaches a partition from its session.
func (fp *followed) left() {
	if fp.p == nil {
		return
	}
	fp.p.watchers = slices.DeleteFunc(fp.p.watchers, func(other watcher) bool { return other == fp })
	if l := fp.p.leadership; l != nil {
		if f := l.follower(fp.session.follower); f != nil && f.session == &fp.session.fetched {
			f.settle(fp.p.log.LogEndOffset())
			f.session = nil
		}
	}
	fp.p = nil
}

// update records the follower's positions and returns the affected partitions.
func (s *followerSession) update(positions []FetchPartition) []*followed {
	moved := again(s.moved, len(positions))[:0]
	for _, at := range positions {
		fp := s.followed.get(at.Partition)
		if fp == nil {
			fp = &followed{session: s}
			s.followed.set(at.Partition, fp)
		}
		if fp.p == nil {
			fp.meet(s.among.get(at.Partition))
		}
		fp.at = at
		fp.notice()
		moved = append(moved, fp)
	}
	s.moved = moved
	return moved
}

// meet binds the session's partition to the one that is hosted.
func (fp *followed) meet(p *partition) {
	if p != nil {
		fp.p = p
		p.watchers = append(p.watchers, fp)
	}
}

// notice marks the partition for the session's next response.
func (fp *followed) notice() {
	if !fp.hasNews {
		fp.hasNews = true
		fp.session.news = append(fp.session.news, fp)
	}
}

// read reads the changed partitions. It also reports whether the fetch can
// complete now.
func (s *followerSession) read(req FetchRequest) (result FetchResult, enough bool) {
	f := &s.reading
	if len(s.news) > fewPartitions {
		f = &reading{} // not worth keeping
	}
	at, parts := again(f.req.Partitions, len(s.news)), again(f.parts, len(s.news))
	for i, fp := range s.news {
		at[i], parts[i] = fp.at, fp.p
	}
	f.among, f.req, f.parts = s.among, req, parts
	f.req.Partitions = at
	result, enough = f.read(f.got, false)
	f.got = result.Partitions
	for i := range result.Partitions {
		result.Partitions[i].At = at[i]
	}
	return result, enough && len(s.news) > 0
}

// acknowledge reports the follower's position to the partitions in which it
// moved, and to those whose ISR it should join.
func (s *followerSession) acknowledge(moved []*followed) {
	for _, fp := range moved {
		fp.acknowledge()
	}
	for _, fp := range slices.Clone(s.outside) {
		fp.acknowledge()
	}
	s.outside = slices.DeleteFunc(s.outside, func(fp *followed) bool {
		fp.isOutside = fp.p != nil && fp.p.role == Leader && !slices.Contains(fp.p.state.ISR, s.follower)
		return !fp.isOutside
	})
}

func (fp *followed) acknowledge() {
	f := &fetch{among: fp.session.among, req: FetchRequest{ReplicaID: fp.session.follower, Partitions: []FetchPartition{fp.at}}, parts: []*partition{fp.p}}
	p, err := f.find(0)
	if err != nil {
		return
	}
	end := p.log.LogEndOffset()
	if fp.at.Offset > end || fp.at.Offset < p.log.LogStartOffset() {
		return
	}
	if fp.at.LastFetchedEpoch >= 0 {
		if d, err := diverging(p.log, &fp.at); d != nil || err != nil {
			return
		}
	}
	p.followerFetched(fp.session.follower, fp.at.Offset, fp.at.LogStartOffset, end)
	if follower := p.leadership.follower(fp.session.follower); follower != nil {
		follower.session = &fp.session.fetched
	}
	fp.ledAnew()
}

// ledAnew implements watcher. It records whether the follower is outside the
// ISR and must be checked on each fetch.
func (fp *followed) ledAnew() {
	s := fp.session
	if !fp.isOutside && fp.p.role == Leader && !slices.Contains(fp.p.state.ISR, s.follower) {
		fp.isOutside = true
		s.outside = append(s.outside, fp)
	}
}

// reported reduces a response to the changes and records them as sent. Partitions
// with unread data stay marked.
func (s *followerSession) reported(result FetchResult) FetchResult {
	news := s.news
	s.news = s.spare
	reported := result.Partitions[:0]
	for i, fp := range news {
		fp.hasNews = false
		got := &result.Partitions[i]
		if got.Err == nil && got.Diverging == nil && got.Records.Size() == 0 && fp.at.Offset < got.LogEndOffset {
			fp.notice() // the response was full
		}
		if got.Err != nil || got.Diverging != nil || got.Records.Size() > 0 || !fp.reported || fp.highest != got.HighWatermark || fp.logStart != got.LogStartOffset {
			fp.reported, fp.highest, fp.logStart = got.Err == nil, got.HighWatermark, got.LogStartOffset
			reported = append(reported, *got)
		}
	}
	clear(news)
	s.spare = news[:0]
	result.Partitions = reported
	return result
}

// respond completes the pending fetch with the available data.
func (s *followerSession) respond() {
	if !s.waiting {
		return
	}
	done := s.done
	s.waiting, s.due, s.done = false, false, nil
	s.timer.Stop()
	result, _ := s.read(s.req)
	done(s.reported(result))
}

// changed implements watcher. It marks the partition and completes the pending
// fetch if the change warrants it.
func (fp *followed) changed() {
	fp.notice()
	if s := fp.session; s.waiting && !s.due && fp.pressing() {
		s.due = true
		s.among.later(s.ready)
	}
}

// pressing reports whether a partition has a change that must not wait.
func (fp *followed) pressing() bool {
	f := &fetch{among: fp.session.among, req: FetchRequest{ReplicaID: fp.session.follower, MinBytes: 1, Partitions: []FetchPartition{fp.at}}, parts: []*partition{fp.p}}
	return f.enough(0)
}
