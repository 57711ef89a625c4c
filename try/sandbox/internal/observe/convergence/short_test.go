package convergence

import (
	"testing"
	"time"
)

func TestTheShortHorizonIsTwiceTheLongestPeriod(t *testing.T) {
	const whole, isNotShorter = 15 * time.Minute, 0
	for period, want := range map[time.Duration]time.Duration{0: time.Minute, 2 * time.Minute: 4 * time.Minute, 10 * time.Minute: isNotShorter} {
		h, now := NewShortHorizon(whole, false), time.Unix(1, 0)
		h.Active(now)
		h.Changed() // so the hour is no period
		h.Active(now.Add(time.Hour))
		h.Active(now.Add(time.Hour + period))
		if h.Derive(h.Period()); h.Length() != want {
			t.Errorf("a period of %v gives %v", period, h.Length())
		}
	}
	given := NewShortHorizon(whole, true)
	if given.Derive(time.Second); given.Length() != isNotShorter {
		t.Errorf("the user's horizon became %v", given.Length())
	}
}
