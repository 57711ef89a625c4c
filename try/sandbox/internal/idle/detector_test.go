package idle

import (
	"context"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/clock"
	"stopgap.dev/sandbox/internal/process"
)

func newDetector(t testing.TB) *Detector {
	d := NewDetector(clock.Real())
	t.Cleanup(d.Close)
	return d
}

func becomesIdle(d *Detector, requests *Requests, within time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	_, err := d.Await(ctx, requests)
	return err == nil
}

func start(t *testing.T, command ...string) *process.Process {
	p, err := process.Start(command, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.KillGroup)
	return p
}

// connect runs a Python script with a socket named peer, and returns the other end.
func connect(t *testing.T, script string) net.Conn {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	port := strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
	start(t, "python3", "-c", "import socket, time\npeer = socket.create_connection(('127.0.0.1', "+port+"))\n"+script)
	peer, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { peer.Close() })
	return peer
}

func TestDependencyTrafficChangesWithUse(t *testing.T) {
	d, peer := newDetector(t), connect(t, "time.sleep(60)")
	if got := d.DependencyTraffic(); got != "" {
		t.Errorf("without a dependency: %q", got)
	}
	d.SetDependency(os.Getpid())
	for name, use := range map[string]func(){
		"open connection":  func() { peer.Write([]byte("x")) },
		"brief connection": func() { connect(t, "").Close() },
	} {
		before := d.DependencyTraffic()
		if use(); d.DependencyTraffic() == before {
			t.Errorf("%s: still %q", name, before)
		}
	}
}

func TestBusyDescendantIsIdleOnlyWhilePaused(t *testing.T) {
	d, p := newDetector(t), start(t, "sh", "-c", "(while :; do /bin/true; done) & wait")
	if becomesIdle(d, nil, 200*time.Millisecond) {
		t.Error("idle while forking")
	}
	if p.Pause(); !becomesIdle(d, nil, time.Minute) {
		t.Error("busy while paused")
	}
}

// The child blocks on a FIFO before exec, which keeps its parent in an uninterruptible wait.
func TestProcessPausedDuringVforkIsIdle(t *testing.T) {
	d, p := newDetector(t), start(t, "python3", "-uc", `
import os, sys
os.mkfifo(sys.argv[1])
print("spawning")
os.posix_spawn("/bin/true", ["true"], {}, file_actions=[(os.POSIX_SPAWN_OPEN, 0, sys.argv[1], 0, 0)])`, t.TempDir()+"/fifo")
	for p.Output.LastLine() != "spawning" || len(process.Children(p.PID())) == 0 {
		if time.Sleep(5 * time.Millisecond); p.Exited() {
			t.Fatal(p.Output.LastLine())
		}
	}
	if p.Pause(); !becomesIdle(d, nil, time.Minute) {
		t.Error("busy")
	}
}

func TestRequestInFlightIsNotIdle(t *testing.T) {
	d, requests := newDetector(t), NewRequests()
	if requests.AddInFlight(1); becomesIdle(d, requests, 50*time.Millisecond) {
		t.Error("idle during the request")
	}
	if requests.AddInFlight(-1); !becomesIdle(d, requests, time.Minute) {
		t.Error("busy after the request")
	}
}

// A byte passes between a goroutine and a child process until it has counted down to zero.
func TestMessagesInFlightAreNotIdle(t *testing.T) {
	for name, c := range map[string]struct {
		script string
		rounds int64
	}{
		"immediate":     {"while True: peer.send(peer.recv(1))", 1000},
		"held by Nagle": {"while True: byte = peer.recv(1); peer.send(b'-'); peer.send(byte)", 4},
	} {
		t.Run(name, func(t *testing.T) {
			d, peer := newDetector(t), connect(t, c.script)
			var finished atomic.Int64
			go func() {
				for message := []byte{0}; ; {
					if _, err := peer.Read(message); err != nil {
						return
					} else if message[0] == 0 {
						finished.Add(1)
					} else if message[0] != '-' {
						peer.Write([]byte{message[0] - 1})
					}
				}
			}()
			for round := range c.rounds {
				peer.Write([]byte{byte(round % 20)})
				if idle := becomesIdle(d, nil, time.Minute); !idle || finished.Load() != round+1 {
					t.Fatalf("round %d: idle is %v with %d rounds finished", round+1, idle, finished.Load())
				}
			}
		})
	}
}

func TestBytesThatAreNeverReadAreIdle(t *testing.T) {
	d, peer := newDetector(t), connect(t, "time.sleep(1000)")
	go peer.Write(make([]byte, 16<<20))
	if !becomesIdle(d, nil, time.Minute) {
		t.Error("busy")
	}
}

func BenchmarkAwait(b *testing.B) {
	d := newDetector(b)
	for b.Loop() {
		d.Await(b.Context(), nil)
	}
}
