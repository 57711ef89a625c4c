package gostack

import (
	"cmp"
	"flag"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

var otherGo = flag.String("go", "", "the go command of a release to test, also with flags that rebuild its standard library")

func start(t *testing.T, command ...string) (pid int) {
	program := exec.Command(command[0], command[1:]...)
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		program.Process.Kill()
		program.Wait()
	})
	return program.Process.Pid
}

// startWaiting builds and starts the program in testdata, and returns once all its requests are pending.
func startWaiting(t *testing.T, arguments string) []Process {
	path := filepath.Join(t.TempDir(), "program")
	build := exec.Command(cmp.Or(*otherGo, "go"), append([]string{"build", "-C", "testdata", "-o", path}, strings.Fields(arguments)...)...)
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	arrived := make(chan bool)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		arrived <- true
		<-q.Context().Done()
	}))
	t.Cleanup(server.Close)
	pid := start(t, path, server.URL)
	for range 3 {
		<-arrived
	}
	processes := new(Programs).Open([]int{pid})
	if len(processes) != 1 {
		t.Fatal("the program is not supported")
	}
	p := processes[0]
	for range 1000 { // a request may arrive before its caller is parked
		if len(slices.DeleteFunc(p.goroutines(), func(g uint64) bool { return p.roundTripFrame(g) == 0 })) == 3 {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	return processes
}

func TestAStackIsExactOrAbsent(t *testing.T) {
	builds := []string{"-ldflags=-s ./cmd", "cmd/main.go"}
	if *otherGo != "" {
		builds = append(builds, "-buildmode=pie -trimpath=false -ldflags=-s ./cmd")
	}
	want := []Frame{{"work.apply[...]", "work/work.go", 20}, {"work.inlined", "work/work.go", 15}, {"work.reconcile", "work/work.go", 13}}
	for _, arguments := range builds {
		processes := startWaiting(t, arguments)
		// The compiler adds a function for the `go` statement.
		if got := StackOf(Request{"POST", "/one", 0}, processes); len(got) != 4 || !slices.Equal(got[:3], want) {
			t.Errorf("%s: got %v", arguments, got)
		}
		for _, q := range []Request{{"POST", "/both", 0}, {"POST", "/none", 0}, {"PUT", "/one", 0}, {"POST", "/one", 1}} {
			if got := StackOf(q, processes); got != nil {
				t.Errorf("%s: got %v for %v", arguments, got, q)
			}
		}
	}
}

func TestAnotherLanguageHasNoStacks(t *testing.T) {
	if processes := new(Programs).Open([]int{start(t, "sleep", "60")}); processes != nil {
		t.Error(processes)
	}
}
