package sandbox

import "time"

// extensionFactor limits the sum of all extensions to this multiple of the timeout.
const extensionFactor = 9

// watchdog is a real-time timeout that can be extended. It is not safe for concurrent use.
type watchdog struct {
	*time.Timer
	deadline time.Time
	spare    time.Duration
}

func newWatchdog(timeout time.Duration, expire func()) *watchdog {
	w := &watchdog{Timer: time.AfterFunc(timeout, expire)}
	w.Reset(timeout)
	return w
}

// Reset starts a new timeout.
func (w *watchdog) Reset(timeout time.Duration) {
	w.deadline = time.Now().Add(timeout)
	w.spare = extensionFactor * timeout
	w.Timer.Reset(timeout)
}

// exclude extends a running timeout by the time since began, which was not the controller's.
func (w *watchdog) exclude(began time.Time) {
	extension := min(time.Since(began), w.spare)
	if w.Stop() {
		w.deadline = w.deadline.Add(extension)
		w.spare -= extension
		w.Timer.Reset(time.Until(w.deadline))
	}
}
