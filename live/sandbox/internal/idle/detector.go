package main

import (
	"runtime/metrics"
	"time"
)

// When is a controller idle? Not after some fixed time: that is too short for one that computes and too long for all others.
// It is idle when nothing can happen any more but by a timer: every thread waits, no request is under way, no byte is unread,
// and this program, which is the API server, has nothing to do either.
const (
	restNeeded = 8 * time.Millisecond   // all this holds for so long
	soon       = 210 * time.Millisecond // a timer due sooner is waited for: client libraries look every tenth of a second whether they have caught up, and allow themselves five requests a second
	loops      = 300 * time.Millisecond // timers that are always due soon, and after which nothing is asked, are ticks
	lookEvery  = 2 * time.Millisecond

	looksNeeded = 1
)

// stillness watches until all is quiet.
type stillness struct {
	run      *run
	threads  threads
	beside   threads
	tree     *tree
	restless time.Time // when something last happened
	due      time.Duration
	sure     int // looks in a row at which no byte was on its way either
}

// look tells whether all is quiet now, and when the next timer is due.
func (s *stillness) look() (bool, time.Duration) {
	now := time.Now()
	calm, may := s.run.calls.since()
	if !may || isServing() { // what is dear to ask is not asked while this says enough
		s.stir(now)
		return false, s.due
	}
	controller, beside := s.tree.look(now)
	parked, still, due := s.threads.look(controller, now)
	s.due = due
	parkedBeside, _, _ := s.beside.look(beside, now)
	if !parked || !still || !parkedBeside && len(beside) > 0 {
		s.stir(now)
		return false, due
	}
	if now.Sub(s.restless) < restNeeded || calm < restNeeded {
		return false, due
	}
	if due <= soon && calm <= loops {
		return false, due
	}
	// The kernel goes through every connection that it has room for, which takes a millisecond, so this comes last. What is on its
	// way from one to another is now a byte and now a goroutine: one look may miss both.
	if unread(s.run.sandbox.ports, s.run.elsewhere()) || isServing() {
		s.stir(now)
		return false, due
	}
	s.sure++
	return s.sure >= looksNeeded, due
}

func (s *stillness) stir(now time.Time) { s.restless, s.sure = now, 0 }

// isServing tells whether this program itself has something to do: goroutines that run, beside the one that asks, or that could.
func isServing() bool {
	samples := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/running:goroutines"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() > 0 || samples[1].Value.Uint64() > 1
}
