package sandbox

import (
	"testing"
	"time"
)

func TestAPollRecursUpToTheConvergencePoint(t *testing.T) {
	lastChange, now := time.Unix(100, 0), time.Unix(160, 0)
	for name, one := range map[string]struct {
		sent   []int64
		isPoll bool
	}{
		"a steady period":        {[]int64{90, 120, 150}, true},
		"once":                   {[]int64{159}, false},
		"an early burst":         {[]int64{102, 104, 106}, false},
		"a late burst":           {[]int64{140, 142, 144}, false},
		"a distant pair":         {[]int64{105, 135}, false},
		"again after the change": {[]int64{0, 50, 102}, false},
	} {
		var use commandUse
		for _, second := range one.sent {
			use.sent = append(use.sent, time.Unix(second, 0))
		}
		if got := use.isStillRepeated(lastChange, now); got != one.isPoll {
			t.Errorf("isStillRepeated for %s: got %t, want %t", name, got, one.isPoll)
		}
	}
}
