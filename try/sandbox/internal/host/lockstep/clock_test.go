package lockstep

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// python is not found through PATH, where a version manager's scripts would only add time.
const python = "/usr/bin/python3"

func TestProgramsWaitInVirtualTime(t *testing.T) {
	for name, command := range map[string][]string{
		"go":     {os.Args[0], "sleep"},
		"shell":  {"sh", "-c", "sleep 700 & sleep 500; wait; (env -i setsid sleep 800); exec date +%s"},
		"python": {python, "testdata/waits.py"},
		"node":   {"node", "-e", "setTimeout(() => console.log(Math.floor(Date.now() / 1000)), 1500e3)"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			p := f.start(command...)
			f.finish(p)
			f.expectTime(p, 1500, 1502)
		})
	}
}

// java returns the command that runs a program of testdata.
func (f *fixture) java(file string) []string {
	modules, _ := exec.Command("java", "--list-modules").Output()
	if !strings.Contains(string(modules), "jdk.compiler") {
		f.Skip("no Java installation with a compiler")
	}
	return []string{"java", "-XX:TieredStopAtLevel=1", "testdata/" + file}
}

func TestJavaWaitsInVirtualTime(t *testing.T) {
	f := newFixture(t)
	p := f.start(f.java("Sleep.java")...)
	for f.Settle(Always); !p.Exited() && f.Err() == nil; f.Settle(Always) {
		f.Advance(max(f.NextTimer(), 10*time.Second)) // its own threads tick 20 times a second
	}
	f.expectTime(p, 1500, 1800)
}

func TestRealTimeEndsNoWait(t *testing.T) {
	f := newFixture(t)
	p := f.start("sleep", "0.01")
	for began := time.Now(); time.Since(began) < 200*time.Millisecond; {
		f.Settle(Always)
	}
	if p.Exited() {
		t.Fatal("Exited without a jump: got true, want false")
	}
	if passed := f.Now().Sub(epoch); passed > time.Millisecond {
		t.Fatalf("virtual time without a jump: got %v, want at most 1ms", passed)
	}
}

func TestWallCommandFollowsTheClockBackwardsWithRealTimers(t *testing.T) {
	f := newFixture(t)
	f.Set(epoch.Add(time.Hour))
	words := f.WallCommand([]string{os.Args[0], "tick"})
	command := exec.Command(words[0], words[1:]...)
	output, _ := command.StdoutPipe()
	f.check(command.Start())
	defer command.Wait()
	defer command.Process.Kill()
	lines := bufio.NewScanner(output)
	for _, want := range []int64{3600, 0} {
		if lines.Scan(); lines.Text() != fmt.Sprint(epoch.Unix()+want) {
			t.Errorf("printed time: got %q, want %d", lines.Text(), epoch.Unix()+want)
		}
		f.Set(epoch)
	}
}

func TestSignalsAndExitCodesAreTheProgramsOwn(t *testing.T) {
	f := newFixture(t)
	for signal, want := range map[syscall.Signal]int{syscall.SIGTERM: 7, syscall.SIGUSR1: 138, syscall.SIGKILL: 137} {
		p := f.start("sh", "-c", fmt.Sprintf("trap 'exit 7' TERM; (sleep 5; kill -%d $$) & sleep 1000 & wait", signal))
		if f.finish(p); p.ExitCode() != want {
			t.Errorf("%v: got exit code %d, want %d", signal, p.ExitCode(), want)
		}
	}
}

func TestASignalfdInAnEpollSetEndsTheWait(t *testing.T) {
	f := newFixture(t)
	p := f.start(python, "testdata/signalfd.py")
	f.finish(p)
	f.expectTime(p, 5, 5)
}

func TestOpeningAFIFOWaitsForTheOtherEnd(t *testing.T) {
	for name, script := range map[string]string{
		"the reader is first":      `(sleep 5; date +%s >a) & cat a`,
		"the writer is first":      `(sleep 5; cat a >/dev/null) & echo >a; date +%s`,
		"the writer sends nothing": `(sleep 5; : >a) & cat $PWD/a; date +%s`,
		"each opens both ends first": `(sleep 5; exec 3>a 4<b; read line <&4; echo $line >&3) & ` +
			`exec 3<a 4>b; date +%s >&4; cat <&3`,
		"a signal ends the wait": `timeout 5 cat a || date +%s`,
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			p := f.start("sh", "-c", `cd "$0"; mkfifo a b; `+script, t.TempDir())
			f.finish(p)
			f.expectTime(p, 5, 5)
		})
	}
}

func TestAGoroutineInASystemCallBlocksNoOther(t *testing.T) {
	for _, call := range []string{"epoll_wait", "epoll_pwait", "futex", "nanosleep"} {
		t.Run(call, func(t *testing.T) {
			f := newFixture(t)
			p := f.startAs(Program{Command: []string{os.Args[0], "block"}, Environment: []string{"CALL=" + call}})
			f.finish(p)
			f.expectTime(p, 2, 2)
		})
	}
}

func TestAnIdleGoProgramHasNoTimersButItsOwn(t *testing.T) {
	f := newFixture(t)
	p, jumps := f.start(os.Args[0], "sleep"), 0
	for f.Settle(Always); !p.Exited() && jumps < 100; f.Settle(Always) {
		f.Advance(f.NextTimer())
		jumps++
	}
	if jumps > 3 {
		t.Errorf("jumps until the exit: got %d, want at most 3", jumps)
	}
}

func TestPausedProcessMissesTime(t *testing.T) {
	f := newFixture(t)
	paused, other := f.start("sh", "-c", "sleep 100; date +%s"), f.start(os.Args[0], "sleep")
	f.Settle(Always)
	paused.SetPaused(true)
	f.finish(other)
	if got := f.NextTimer(); got != Never {
		t.Fatalf("NextTimer with only a paused process: got %v, want Never", got)
	}
	if paused.Exited() {
		t.Fatal("Exited of the paused process: got true, want false")
	}
	paused.SetPaused(false)
	f.Settle(Always)
	f.expectTime(paused, 1500, 1502)
}

func TestJumpsDoNotSkipAServersResponse(t *testing.T) {
	f := newFixture(t)
	server := f.startAs(Program{Role: Server, Command: []string{python, "-uc", `
import socket, time
listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1])
client, _ = listener.accept()
client.recv(1), time.sleep(1), time.sleep(1), client.send(b"x")`}})
	f.Settle(Always)
	client := f.start(python, "-c", `
import socket, sys, time
server = socket.create_connection(("127.0.0.1", sys.argv[1]), timeout=5)
server.send(b"x"), server.recv(1), print(int(time.time()))`, outputOf(server))
	f.finish(client)
	f.expectTime(client, 2, 4)
}

func TestOpenStatesWhyItFails(t *testing.T) {
	f := newFixture(t)
	p := f.start(os.Args[0], "open") // it is already on a clock
	f.finish(p)
	if got, want := outputOf(p), "no room for a patch"; !strings.Contains(got, want) {
		t.Errorf("error of Open: got %q, want %q in it", got, want)
	}
}

func TestStartRejectsAFileThatIsNotAProgram(t *testing.T) {
	f, path := newFixture(t), filepath.Join(t.TempDir(), "text")
	os.WriteFile(path, []byte("text"), 0o755)
	if _, err := f.Start(Program{Command: []string{path}}); !errors.Is(err, syscall.ENOEXEC) {
		t.Fatalf("Start of a text file: got %v, want %v", err, syscall.ENOEXEC)
	}
}

func TestEveryJumpIsFollowedByItsTick(t *testing.T) { followTicks(t, 200) }

func BenchmarkJump(b *testing.B) { followTicks(b, b.N) }

func followTicks(t testing.TB, count int) {
	f := newFixture(t)
	p := f.start(os.Args[0], "tick")
	f.Settle(Always)
	for range count {
		f.Advance(2 * time.Second)
		f.Settle(Always)
		now := f.Now().Unix() - epoch.Unix()
		if f.expectTime(p, now-1, now); f.NextTimer() == Never {
			t.Fatal("NextTimer after a tick: got Never, want the next tick")
		}
	}
}
