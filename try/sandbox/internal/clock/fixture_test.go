package clock_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/clock"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/process"
)

// epoch is in the past, where the kernel would end any wait for an absolute time at once.
var epoch = time.Unix(1_000_000_000, 0)

// TestMain also serves as the Go programs that the tests run.
func TestMain(m *testing.M) {
	switch os.Args[len(os.Args)-1] {
	case "sleep":
		time.Sleep(1500 * time.Second)
		fmt.Println(time.Now().Unix())
	case "tick":
		for range time.Tick(time.Second) {
			fmt.Println(time.Now().Unix())
		}
	case "open":
		_, err := clock.Open(os.Getenv("STOPGAP_CLOCK"))
		fmt.Println(err)
	default:
		m.Run()
	}
}

type fixture struct {
	testing.TB
	clock    *clock.Clock
	detector *idle.Detector
	ctx      context.Context
}

func newFixture(t testing.TB) *fixture {
	c, err := clock.Open(os.Getenv("STOPGAP_CLOCK"))
	if err != nil {
		t.Fatalf("STOPGAP_CLOCK must name a build of //try/clock that works here: %v", err)
	}
	c.Set(epoch)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	f := &fixture{TB: t, clock: c, detector: idle.NewDetector(c), ctx: ctx}
	t.Cleanup(func() {
		cancel()
		f.detector.Close()
		c.Close()
	})
	return f
}

func (f *fixture) start(command ...string) *process.Process {
	if _, err := exec.LookPath(command[0]); err != nil {
		f.Skip(err)
	}
	p, err := f.clock.Start(process.DefaultThread, command, []string{"GORACE=atexit_sleep_ms=0"}, nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(p.KillGroup)
	return p
}

func (f *fixture) await() idle.State {
	f.Helper()
	state, err := f.detector.Await(f.ctx, nil)
	if err != nil {
		f.Fatal(err)
	}
	return state
}

func (f *fixture) advance(d time.Duration) idle.State {
	f.Helper()
	if err := f.clock.Advance(d); err != nil {
		f.Fatal(err)
	}
	return f.await()
}

// finish jumps by at least stride, where that is permitted, until p exits.
func (f *fixture) finish(p *process.Process, stride time.Duration) {
	f.Helper()
	for state := f.await(); !p.Exited(); {
		state = f.advance(min(max(state.NextTimer, stride), state.MaxJump))
	}
}

// expectTime checks that p's last line is a Unix time between from and to seconds after epoch.
func (f *fixture) expectTime(p *process.Process, from, to int64) {
	f.Helper()
	printed, _ := strconv.ParseInt(p.Output.LastLine(), 10, 64)
	if seconds := printed - epoch.Unix(); seconds < from || seconds > to {
		f.Fatalf("got %q, want %d to %d seconds after %d", p.Output.Lines(5), from, to, epoch.Unix())
	}
}
