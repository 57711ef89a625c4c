package sandbox

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestWatchdogExcludesTimeUpToALimit(t *testing.T) {
	for dumps, want := range map[int]time.Duration{0: time.Minute, 120: 3 * time.Minute, 900: 10 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			start, expired := time.Now(), make(chan time.Duration, 1)
			w := newWatchdog(time.Minute, func() { expired <- time.Since(start) })
			for range dumps {
				began := time.Now()
				time.Sleep(time.Second)
				w.exclude(began)
			}
			if got := <-expired; got != want {
				t.Errorf("time until expiry with %d dumps: got %v, want %v", dumps, got, want)
			}
		})
	}
}
