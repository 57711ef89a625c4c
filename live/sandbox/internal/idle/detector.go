// Package idle detects when a controller has no work left except on timers.
//
// A fixed delay would be too short for a controller that computes and too long for the others.
// Instead, a controller is idle when all its threads are blocked, no request is in flight, no
// socket has unread data, and this process, which hosts the API server, has no runnable goroutine.
package idle

import (
	"runtime/metrics"
	"time"

	"stopgap.dev/sandbox/internal/process"
)

const (
	// PollInterval is the time to sleep between calls of Detector.Poll.
	PollInterval = 2 * time.Millisecond
	// minIdleTime is how long all idle conditions must hold.
	minIdleTime = 8 * time.Millisecond
	// A timer due within soon counts as pending work. Client libraries poll for cache sync every
	// 100 ms and limit themselves to five requests per second.
	soon = 210 * time.Millisecond
	// Short timers that cause no request for tickWindow are periodic ticks, and are ignored.
	tickWindow = 300 * time.Millisecond
)

// Detector observes one run. Set all exported fields. It is not safe for concurrent use.
type Detector struct {
	Requests      *Requests
	Tree          *process.Tree
	HasUnreadData func() bool // whether any relevant socket has unread bytes

	threads      threads
	auxiliary    threads
	lastActivity time.Time
	due          time.Duration
}

// Poll reports whether the controller is idle, and the time until its next timer (the maximum
// Duration if there is none).
func (s *Detector) Poll() (bool, time.Duration) {
	now := time.Now()
	inactive, mayBeIdle := s.Requests.since()
	if !mayBeIdle || isServing() { // cheap checks first
		s.Reset(now)
		return false, s.due
	}
	controller, auxiliary := s.Tree.Scan(now)
	parked, still, due := s.threads.look(controller, now)
	s.due = due
	parkedAuxiliary, _, _ := s.auxiliary.look(auxiliary, now)
	if !parked || !still || !parkedAuxiliary && len(auxiliary) > 0 {
		s.Reset(now)
		return false, due
	}
	if now.Sub(s.lastActivity) < minIdleTime || inactive < minIdleTime {
		return false, due
	}
	if due <= soon && inactive <= tickWindow {
		return false, due
	}
	// Scanning sockets takes about a millisecond, so it comes last. Check the goroutines again
	// afterwards, since one may just have consumed the bytes.
	if s.HasUnreadData() || isServing() {
		s.Reset(now)
		return false, due
	}
	return true, due
}

// Reset records activity at now.
func (s *Detector) Reset(now time.Time) { s.lastActivity = now }

// AuxiliaryIsIdle samples the auxiliary processes of tree for up to 50 ms, and reports whether all
// their threads stayed blocked between two samples.
func AuxiliaryIsIdle(tree *process.Tree) bool {
	var t threads
	for range 5 {
		_, pids := tree.Scan(time.Now())
		if parked, still, _ := t.look(pids, time.Now()); parked && still {
			return true
		}
		time.Sleep(10 * time.Millisecond)
	}
	return false
}

// isServing reports whether any other goroutine of this process is running or runnable.
func isServing() bool {
	samples := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/running:goroutines"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() > 0 || samples[1].Value.Uint64() > 1
}
