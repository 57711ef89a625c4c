package lockstep

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/process"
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
		_, err := Open(os.Getenv("STOPGAP_TRACER"), false)
		fmt.Println(err)
	case "spin":
		runtime.GOMAXPROCS(2)
		var isDone atomic.Bool
		go func() { http.Get(os.Getenv("URL")); isDone.Store(true) }()
		for !isDone.Load() {
		}
		fmt.Println(time.Now().UnixNano())
	case "select":
		spinInSelect()
	case "compute":
		var sum [sha256.Size]byte
		for range 1_000_000 {
			sum = sha256.Sum256(sum[:])
		}
		fmt.Printf("%x\n", sum)
	case "block":
		blockAGoroutine(os.Getenv("CALL"))
	case "noise":
		fmt.Println(rand.Text(), time.Now().UnixNano())
		for key := range map[int]bool{1: true, 2: true, 3: true, 4: true, 5: true} {
			fmt.Println(key)
		}
		fallthrough
	case "requests":
		var all sync.WaitGroup
		for i := range 4 {
			all.Go(func() { http.Get(fmt.Sprint(os.Getenv("URL"), "/", i)) })
		}
		all.Wait()
	default:
		m.Run()
	}
}

// spinInSelect has the loop of StartEventWatcher in client-go 0.32 to 0.35, which receives from a
// closed channel until another goroutine cancels it.
func spinInSelect() {
	events, cancelled, isSpinning := make(chan int), make(chan int), make(chan int)
	close(events)
	go func() {
		<-isSpinning
		http.Get(os.Getenv("URL"))
		close(cancelled)
	}()
	for close(isSpinning); ; {
		select {
		case <-cancelled:
			fmt.Println(time.Now().UnixNano())
			return
		case <-events:
		}
	}
}

// blockAGoroutine prints the time while a goroutine is in a call that Go's runtime also waits in.
func blockAGoroutine(call string) {
	time.Sleep(time.Second)
	go func() {
		poller, _ := unix.EpollCreate1(0)
		events := make([]unix.EpollEvent, 1)
		var word uint32
		for {
			switch call {
			case "epoll_wait": // as fsnotify does before 1.6
				unix.EpollWait(poller, events, -1)
			case "epoll_pwait":
				unix.Syscall6(unix.SYS_EPOLL_PWAIT,
					uintptr(poller), uintptr(unsafe.Pointer(&events[0])), 1, math.MaxUint32, 0, 0)
			case "futex":
				unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&word)), 0, 0, 0, 0, 0)
			case "nanosleep":
				unix.Nanosleep(&unix.Timespec{Sec: 1000}, nil)
			}
		}
	}()
	time.Sleep(time.Second)
	fmt.Println(time.Now().Unix())
}

type fixture struct {
	testing.TB
	*World
}

func newFixture(t testing.TB) *fixture { return openFixture(t, false) }

func openFixture(t testing.TB, isolated bool) *fixture {
	w, err := Open(os.Getenv("STOPGAP_TRACER"), isolated)
	if err != nil {
		t.Fatalf("STOPGAP_TRACER must name a build of //try/tracer that works here: %v", err)
	}
	watchdog := time.AfterFunc(3*time.Minute, w.Abort)
	t.Cleanup(func() {
		watchdog.Stop()
		w.Close()
	})
	f := &fixture{t, w}
	f.check(w.Reset(epoch, 0))
	return f
}

func (f *fixture) check(err error) {
	if f.Helper(); err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) start(command ...string) *Process { return f.startAs(Program{Command: command}) }

func (f *fixture) startAs(program Program) *Process {
	if _, err := exec.LookPath(program.Command[0]); err != nil {
		f.Skip(err)
	}
	program.Stdout, program.Environment = &process.Tail{}, append(program.Environment, "GORACE=atexit_sleep_ms=0")
	p, err := f.Start(program)
	f.check(err)
	return p
}

func (f *fixture) finish(p *Process) {
	if f.Helper(); !f.Await(time.Hour, p.Exited) {
		f.Fatalf("the program has not exited after an hour; error: %v, output: %s", f.Err(), outputOf(p))
	}
}

func outputOf(p *Process) string { return strings.Join(p.Stdout.(*process.Tail).Lines(200), "\n") }

// expectTime checks that p's last line is a Unix time between from and to seconds after epoch.
func (f *fixture) expectTime(p *Process, from, to int64) {
	f.Helper()
	printed, _ := strconv.ParseInt(p.Stdout.(*process.Tail).LastLine(), 10, 64)
	if seconds := printed - epoch.Unix(); seconds < from || seconds > to {
		f.Fatalf("printed time: got %q, want %d to %d seconds after %d",
			outputOf(p), from, to, epoch.Unix())
	}
}

// serve starts an HTTP server that notes each path, and returns its URL as an environment.
func (f *fixture) serve(paths *string) []string {
	l, err := f.Listen(nil, Loopback(0), func(c *Conn) {
		ServeHTTP(c, nil, func(x *Exchange) *Response {
			*paths += x.URL.Path
			return &Response{Code: http.StatusOK, Body: x.Payload}
		})
	})
	f.check(err)
	f.Cleanup(l.Close)
	return []string{"URL=http://" + l.Address.String(), "no_proxy=*"}
}
