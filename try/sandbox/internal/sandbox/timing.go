package sandbox

import (
	"time"

	"stopgap.dev/sandbox/internal/protocol"
)

// stopwatch divides the real duration of a run into the phases of protocol.Timing.
type stopwatch struct {
	began                      time.Time
	restore, start, controller time.Duration
	recording                  time.Duration // the sandbox's share of the current wait
}

// recorded attributes the time since began to the sandbox.
func (s *stopwatch) recorded(began time.Time) { s.recording += time.Since(began) }

// worked attributes a wait for idleness, in which the controller made requests, to the controller.
func (s *stopwatch) worked(began, firstRequest time.Time) {
	s.controller += max(0, min(time.Since(began), time.Since(firstRequest))-s.recording)
}

func (s *stopwatch) timing() *protocol.Timing {
	return &protocol.Timing{
		RestoreUs: s.restore.Microseconds(), StartUs: s.start.Microseconds(), ControllerUs: s.controller.Microseconds(),
		OverheadUs: max(0, time.Since(s.began)-s.restore-s.start-s.controller).Microseconds(),
	}
}
