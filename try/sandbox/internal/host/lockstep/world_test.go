package lockstep

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// Each program prints random numbers and the time, and makes four requests at once.
func TestEqualSeedsGiveEqualRuns(t *testing.T) {
	for name, command := range map[string][]string{
		"go":    {os.Args[0], "noise"},
		"shell": {"sh", "-c", `od -An -N16 /dev/urandom; date +%N; for i in 0 1 2 3; do curl -s $URL/$i & done; wait`},
		"python": {python, "-c", `
import os, random, resource, threading, time, urllib.request, uuid
print(uuid.uuid4(), random.random(), time.time_ns(), set("abcdef"), id(object()))
print(resource.getrusage(resource.RUSAGE_SELF), os.times())
for i in range(4): threading.Thread(target=urllib.request.urlopen, args=[f"{os.environ['URL']}/{i}"]).start()`},
		"node": {"node", "-e", `
console.log(Math.random(), require("crypto").randomUUID(), process.hrtime.bigint());
for (const i of [0, 1, 2, 3]) require("http").get(process.env.URL + "/" + i, response => response.resume())`},
		"java": nil,
	} {
		t.Run(name, func(t *testing.T) {
			f, paths := newFixture(t), ""
			environment := f.serve(&paths)
			if command == nil {
				command = f.java("Noise.java")
			}
			run := func(seed uint64) string {
				paths = ""
				f.check(f.Reset(epoch, 7))
				p := f.startAs(Program{Command: command, Environment: environment, Seed: seed})
				if f.finish(p); len(paths) != 8 {
					t.Fatalf("requested paths: got %q, want /0 to /3; output: %q", paths, outputOf(p))
				}
				return outputOf(p) + paths + f.Now().String()
			}
			first, other, again := run(1), run(2), run(1)
			if first != again {
				t.Errorf("second run with seed 1:\n got %q\nwant %q", again, first)
			}
			if first[:12] == other[:12] {
				t.Errorf("run with seed 2: got %q, want another start than %q", other, first[:12])
			}
		})
	}
}

func TestOrderSeedsVaryRequestsAndThreads(t *testing.T) {
	f, paths := newFixture(t), ""
	environment := f.serve(&paths)
	for _, command := range [][]string{
		{os.Args[0], "requests"},
		{"sh", "-c", "for i in 0 1 2 3; do echo $i & done; wait"},
	} {
		var orders []string
		for order := range uint64(6) {
			paths = ""
			f.check(f.Reset(epoch, order))
			p := f.startAs(Program{Command: command, Environment: environment})
			f.finish(p)
			orders = append(orders, paths+outputOf(p))
		}
		slices.Sort(orders)
		if distinct := slices.Compact(orders); len(distinct) < 3 {
			t.Errorf("distinct orders of %s: got %q, want at least 3", command[0], distinct)
		}
	}
}

func TestDataLargerThanAnyBufferGetsThrough(t *testing.T) {
	f, paths := newFixture(t), ""
	const size = 24 << 20
	output, code, err := f.Run(Program{
		Command:     []string{"sh", "-c", "cat | curl -s --data-binary @- $URL | cat"},
		Environment: f.serve(&paths),
		Stdin:       []byte(strings.Repeat("a", size)),
	})
	f.check(err)
	if len(output) != size || code != 0 {
		t.Errorf("Run: got %d bytes and exit code %d, want %d and 0", len(output), code, size)
	}
	if f.WasPreempted {
		t.Error("WasPreempted: got true, want false")
	}
}

// Each program spins until another of its threads has a response, and prints the time.
func TestAThreadMaySpinForAResponse(t *testing.T) {
	for name, command := range map[string][]string{
		"go":     {"env", "GODEBUG=asyncpreemptoff=1", "GOGC=off", os.Args[0], "spin"},
		"select": {os.Args[0], "select"},
		"python": {python, "-S", "testdata/spin.py", "memory"},
		"calls":  {python, "-S", "testdata/spin.py", "calls"},
	} {
		t.Run(name, func(t *testing.T) {
			f, paths := newFixture(t), ""
			environment := f.serve(&paths)
			run := func() string {
				f.check(f.Reset(epoch, 0))
				p := f.startAs(Program{Command: command, Environment: environment})
				f.finish(p)
				if f.WasPreempted {
					t.Fatalf("WasPreempted: got true, want false; output: %s", outputOf(p))
				}
				if got := p.ExitCode(); got != 0 {
					t.Fatalf("exit code: got %d, want 0; output: %s", got, outputOf(p))
				}
				if passed := f.Now().Sub(epoch); passed > time.Second {
					t.Fatalf("virtual time: got %v, want at most 1s; output: %s", passed, outputOf(p))
				}
				return outputOf(p)
			}
			if first, again := run(), run(); first != again {
				t.Errorf("output of the second run: got %s, want %s", again, first)
			}
		})
	}
}

func TestAComputationIsNotPreempted(t *testing.T) {
	for _, command := range [][]string{
		{os.Args[0], "compute"},
		{python, "-Sc", "for i in range(2_000_000): pass"},
	} {
		f := newFixture(t)
		p := f.start(command...)
		if f.finish(p); f.WasPreempted || f.HasSpun {
			t.Errorf("%s: got WasPreempted %v and HasSpun %v, want neither",
				command[0], f.WasPreempted, f.HasSpun)
		}
		if got := p.ExitCode(); got != 0 {
			t.Errorf("%s: got exit code %d, want 0; output: %s", command[0], got, outputOf(p))
		}
	}
}

func TestTimePassesDuringAnEndlessSpin(t *testing.T) {
	f := newFixture(t)
	f.start(python, "-Sc", "while True: pass")
	f.Settle(Always)
	f.Advance(time.Minute)
	if f.Settle(Always); !f.HasSpun || f.WasPreempted {
		t.Errorf("got HasSpun %v and WasPreempted %v, want true and false", f.HasSpun, f.WasPreempted)
	}
}

func TestNaglesAlgorithmDoesNotHoldARequest(t *testing.T) {
	f, paths := newFixture(t), ""
	f.finish(f.startAs(Program{Environment: f.serve(&paths), Command: []string{python, "-c", `
import os, socket
s = socket.create_connection(os.environ["URL"].removeprefix("http://").split(":"))
s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 0)
for _ in range(50):
    for part in b"GET /a HTTP/1.1\r\n", b"Host: a\r\n", b"\r\n": s.send(part)
    s.recv(1000)`}}))
	if want := strings.Repeat("/a", 50); paths != want {
		t.Errorf("requested paths: got %q, want %q", paths, want)
	}
}

// The client closes the first connection and the server the second, so each end has a TIME_WAIT.
func TestSourcePortsRepeat(t *testing.T) {
	f, paths := openFixture(t, true), ""
	if exec.Command("unshare", "--pid", "--ipc", "--fork", "--mount-proc", "true").Run() != nil {
		t.Skip("no PID namespace")
	}
	if !f.isolated {
		t.Fatal("isolated on a machine that allows namespaces: got false, want true")
	}
	environment := f.serve(&paths)
	for range 3 {
		f.check(f.Reset(epoch, 0))
		p := f.startAs(Program{Environment: environment, Command: []string{python, "-Sc", `
import os, socket
for header in "Accept: */*", "Connection: close":
    with socket.create_connection(os.environ["URL"].removeprefix("http://").split(":")) as s:
        s.send(f"GET /a HTTP/1.1\r\nHost: a\r\n{header}\r\n\r\n".encode())
        s.recv(1000), print(s.getsockname()[1])`}})
		f.finish(p)
		if got, want := outputOf(p), "61000\n61001"; got != want {
			t.Fatalf("source ports: got %q, want %q", got, want)
		}
	}
}

func TestAControllerDoesNotRunDuringACommand(t *testing.T) {
	f := newFixture(t)
	controller := f.start("sh", "-c", "sleep 1; date +%s")
	f.Settle(Always)
	_, _, err := f.Run(Program{Command: []string{"sleep", "10"}})
	f.check(err)
	if controller.Exited() {
		t.Fatal("Exited of the controller after the command: got true, want false")
	}
	f.finish(controller)
	f.expectTime(controller, 10, 10)
}

func TestKillEndsDescendantsAndTheirConnections(t *testing.T) {
	f, isOpen := newFixture(t), false
	l, err := f.Listen(nil, Loopback(0), func(c *Conn) {
		isOpen = true
		f.Wait(Immediate, c.Ended)
		isOpen = false
	})
	f.check(err)
	defer l.Close()
	p := f.start("bash", "-c", "setsid sleep 1000 <>/dev/tcp/"+strings.Replace(l.Address.String(), ":", "/", 1)+" &")
	f.Settle(Always)
	wasOpen := isOpen
	p.Kill()
	if f.Settle(Always); !wasOpen || isOpen {
		t.Errorf("connection is open before and after Kill: got %v and %v, want true and false",
			wasOpen, isOpen)
	}
}

func TestAnEventLoopThatWakesItselfLetsOtherThreadsRun(t *testing.T) {
	f := newFixture(t)
	f.finish(f.start(python, "-c", `
import os, select, threading
ready, writer = os.pipe()
os.write(writer, b"x")
go = threading.Event()
loop, other = select.epoll(), threading.Thread(target=go.wait)
loop.register(ready)
other.start(), go.set()
while other.is_alive(): loop.poll()`))
}

func TestAbortEndsATurn(t *testing.T) {
	f := newFixture(t)
	f.start("sh", "-c", "while :; do : >/dev/null; done")
	time.AfterFunc(100*time.Millisecond, f.Abort)
	if f.Settle(Always); f.Err() != ErrAborted {
		t.Errorf("Err after Abort: got %v, want %v", f.Err(), ErrAborted)
	}
	f.check(f.Reset(epoch, 0))
	f.finish(f.start("true"))
}

func TestRealTimeServesRequests(t *testing.T) {
	f, paths := &fixture{t, Real()}, ""
	defer f.Close()
	f.check(f.Reset(epoch, 0))
	f.finish(f.startAs(Program{Command: []string{os.Args[0], "requests"}, Environment: f.serve(&paths)}))
	if len(paths) != 8 {
		t.Errorf("requested paths: got %q, want /0 to /3", paths)
	}
}
