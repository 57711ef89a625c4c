package affinity

import (
	"context"
	"maps"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestProcessesLeaveOnlyASharedCPUForAnIdleOne(t *testing.T) {
	for _, c := range []struct {
		name      string
		cpu, want int
		load      load
	}{
		{"alone", 0, 0, load{0.95, map[int]float64{0: 0, 1: 1}}},
		{"shared", 0, 2, load{0.5, map[int]float64{0: 0, 1: 0.8, 2: 1}}},
		{"all are busy", 0, 0, load{0.5, map[int]float64{0: 0, 1: 0.1}}},
		{"waiting for input", 0, 0, load{0, map[int]float64{0: 0, 1: 1}}},
		{"at first", unbound, 1, load{0.9, map[int]float64{0: 0, 1: 0.1}}},
		{"hidden load", unbound, unbound, load{0.9, nil}},
	} {
		if got := choose(c.cpu, c.load); got != c.want {
			t.Errorf("%s: got CPU %d, want %d", c.name, got, c.want)
		}
	}
}

func TestTheLoadIsThatOfThePermittedCPUs(t *testing.T) {
	var permitted unix.CPUSet
	permitted.Set(1)
	permitted.Set(2)
	before := parse("cpu  1 0 0 0\ncpu0 0 0 0 0\ncpu1 10 0 0 10 0\ncpu2 0 0 0 0\nintr 1\n", &permitted)
	now := parse("cpu  1 0 0 9\ncpu0 0 0 0 20\ncpu1 20 0 5 13 2 0 0 0 7 7\ncpu2 0 0 0 0\nintr 1\n", &permitted)
	now.used = 10
	if got := now.since(before); got.used != 0.5 || !maps.Equal(got.idle, map[int]float64{1: 0.25}) {
		t.Errorf("got %v", got)
	}
}

func TestABusyChildIsBoundAndReleased(t *testing.T) {
	child := exec.Command("sh", "-c", "while :; do :; done")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer child.Wait()
	defer child.Process.Kill()
	count := func() int {
		var cpus unix.CPUSet
		unix.SchedGetaffinity(child.Process.Pid, &cpus)
		return cpus.Count()
	}
	await := func(want int) {
		for began := time.Now(); count() != want; time.Sleep(10 * time.Millisecond) {
			if time.Since(began) > time.Minute {
				t.Fatalf("the child has %d CPUs, want %d", count(), want)
			}
		}
	}
	permitted := count()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go Keep(ctx)
	await(1)
	cancel()
	await(permitted)
}
