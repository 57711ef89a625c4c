package clock_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/clock"
	"stopgap.dev/sandbox/internal/process"
)

func TestProgramsWaitInVirtualTime(t *testing.T) {
	for name, command := range map[string][]string{
		"go":     {os.Args[0], "sleep"},
		"shell":  {"sh", "-c", "sleep 700 & sleep 500; wait; (env -i setsid sleep 800); exec date +%s"},
		"python": {"python3", "testdata/waits.py"},
		"node":   {"node", "-e", "setTimeout(() => console.log(Math.floor(Date.now() / 1000)), 1500e3)"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			p := f.start(command...)
			f.finish(p, 0)
			f.expectTime(p, 1500, 1502)
		})
	}
}

func TestJavaWaitsInVirtualTime(t *testing.T) {
	f := newFixture(t)
	modules := f.start("java", "--list-modules")
	if f.finish(modules, 0); !strings.Contains(strings.Join(modules.Output.Lines(200), " "), "jdk.compiler") {
		t.Skip("this Java installation has no compiler")
	}
	p := f.start("java", "-XX:TieredStopAtLevel=1", "testdata/Sleep.java")
	f.finish(p, 10*time.Second)
	f.expectTime(p, 1500, 1800)
}

func TestRealTimeEndsNoWait(t *testing.T) {
	f := newFixture(t)
	p := f.start("sleep", "0.01")
	for began := time.Now(); time.Since(began) < 200*time.Millisecond; {
		f.advance(0)
	}
	if passed := f.clock.Now().Sub(epoch); p.Exited() || passed > time.Millisecond {
		t.Fatalf("exited: %v, after %v", p.Exited(), passed)
	}
}

func TestTimePassesWithoutJumpsIfNothingElseCanHappen(t *testing.T) {
	for name, command := range map[string][]string{
		"blocked":   {"sleep", "0.05"},
		"computing": {"python3", "-c", "import signal\nsignal.setitimer(0, 0.05)\nwhile True: pass"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			select {
			case <-f.start(command...).Done:
			case <-f.ctx.Done():
				t.Fatal("the timer never fired")
			}
		})
	}
}

func TestWallCommandFollowsTheClockBackwardsWithRealTimers(t *testing.T) {
	f := newFixture(t)
	f.clock.Set(epoch.Add(time.Hour))
	lines := make(chan string, 100)
	p, err := process.Start(f.clock.WallCommand([]string{os.Args[0], "tick"}), nil, func(line string) { lines <- line })
	if err != nil {
		t.Fatal(err)
	}
	defer p.KillGroup()
	<-lines
	f.expectTime(p, 3600, 3600)
	f.clock.Set(epoch)
	<-lines
	f.expectTime(p, 0, 0)
}

func TestSignalsAndExitCodesAreTheProgramsOwn(t *testing.T) {
	f := newFixture(t)
	for signal, want := range map[syscall.Signal]int{syscall.SIGTERM: 7, syscall.SIGUSR1: 138, syscall.SIGKILL: 137} {
		p := f.start("sh", "-c", "trap 'exit 7' TERM; sleep 1000 & wait")
		f.await()
		syscall.Kill(p.PID(), signal)
		if f.await(); !p.Exited() || p.ExitCode() != want {
			t.Errorf("%v: got exit code %d, want %d", signal, p.ExitCode(), want)
		}
	}
}

func TestPausedProcessMissesTime(t *testing.T) {
	f := newFixture(t)
	paused, other := f.start("sh", "-c", "sleep 100; date +%s"), f.start(os.Args[0], "sleep")
	f.await()
	paused.Pause()
	f.finish(other, 0)
	if f.await().NextTimer != clock.Never || paused.Exited() {
		t.Fatal("the paused process ran or has a timer")
	}
	paused.Resume()
	f.await()
	f.expectTime(paused, 1500, 1502)
}

func TestBriefPausesKeepDeadlines(t *testing.T) {
	f := newFixture(t)
	processes := []*process.Process{f.start("sh", "-c", "sleep 1500; date +%s"), f.start(os.Args[0], "sleep")}
	for i := range 100 {
		for _, p := range processes {
			if p.Pause(); i%2 == 1 {
				f.await()
			}
			p.Resume()
		}
		f.await()
		f.advance(10 * time.Second)
	}
	for _, p := range processes {
		f.finish(p, 0)
		f.expectTime(p, 1500, 1502)
	}
}

func TestJumpsDoNotSkipADependencysResponse(t *testing.T) {
	f := newFixture(t)
	server := f.start("python3", "-uc", `
import socket, time
listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1])
client, _ = listener.accept()
client.recv(1), time.sleep(1), time.sleep(1), client.send(b"x")`)
	f.detector.SetDependency(server.PID())
	f.await()
	client := f.start("python3", "-c", `
import socket, sys, time
server = socket.create_connection(("127.0.0.1", sys.argv[1]), timeout=5)
server.send(b"x"), server.recv(1), print(int(time.time()))`, server.Output.LastLine())
	f.finish(client, time.Minute)
	f.expectTime(client, 2, 4)
}

// A process that is already on a clock has no free space in its vDSO, and cannot be traced again.
func TestOpenStatesWhyItFails(t *testing.T) {
	f := newFixture(t)
	p := f.start(os.Args[0], "open")
	f.finish(p, 0)
	if got := p.Output.LastLine(); !strings.Contains(got, "no room for a patch") {
		t.Errorf("with a patched vDSO: got %q", got)
	}
	p = f.start(f.clock.Command([]string{"true"})...)
	f.finish(p, 0)
	if got := p.Output.LastLine(); !strings.Contains(got, "ptrace is denied") {
		t.Errorf("with a tracer: got %q", got)
	}
}

func TestStartRejectsAFileThatIsNotAProgram(t *testing.T) {
	path := filepath.Join(t.TempDir(), "text")
	os.WriteFile(path, []byte("text"), 0o755)
	if _, err := newFixture(t).clock.Start(process.DefaultThread, []string{path}, nil, nil); !errors.Is(err, syscall.ENOEXEC) {
		t.Fatalf("got %v", err)
	}
}

func TestEveryJumpIsFollowedByItsTick(t *testing.T) { followTicks(t, 200) }

func BenchmarkJump(b *testing.B) { followTicks(b, b.N) }

func followTicks(t testing.TB, count int) {
	f := newFixture(t)
	p := f.start(os.Args[0], "tick")
	f.await()
	for range count {
		f.advance(2 * time.Second)
		now := f.clock.Now().Unix() - epoch.Unix()
		if f.expectTime(p, now-1, now); f.clock.NextTimer() == clock.Never {
			t.Fatal("idle before the next timer was set")
		}
	}
}
