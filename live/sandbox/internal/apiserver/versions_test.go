package apiserver

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"
)

func TestVersionSurvivesTwoRestores(t *testing.T) {
	v := &Versions{}
	v.Restore(20, 9, map[types.UID]uint64{"a": 4})
	v.Restore(20, 9, nil) // all was as it should be
	if got := v.Shown(20, "a"); got != 4 {
		t.Errorf("it shows %d", got)
	}
	if got := v.Shown(21, "a"); got != 10 {
		t.Errorf("the next write shows %d", got)
	}
	v.Restore(30, 9, map[types.UID]uint64{"b": 2})
	if got := v.Shown(20, "a"); got != 4 {
		t.Errorf("it shows %d after the next restore", got)
	}
}
