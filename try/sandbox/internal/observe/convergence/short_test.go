package convergence

import (
	"testing"
	"time"
)

func TestTheShortHorizonIsTwiceTheLongestPeriod(t *testing.T) {
	const whole, isNotShorter = 15 * time.Minute, 0
	for period, want := range map[time.Duration]time.Duration{
		0:                time.Minute,
		2 * time.Minute:  4 * time.Minute,
		10 * time.Minute: isNotShorter,
	} {
		h, now := NewShortHorizon(whole, false), time.Unix(1, 0)
		h.Active(now)
		h.Changed() // so the hour is no period
		h.Active(now.Add(time.Hour))
		h.Active(now.Add(time.Hour + period))
		if h.Derive(h.Period()); h.Length() != want {
			t.Errorf("Length for a period of %v: got %v, want %v", period, h.Length(), want)
		}
	}
	given := NewShortHorizon(whole, true)
	if given.Derive(time.Second); given.Length() != isNotShorter {
		t.Errorf("Length if the user gave the horizon: got %v, want %v", given.Length(), isNotShorter)
	}
}
