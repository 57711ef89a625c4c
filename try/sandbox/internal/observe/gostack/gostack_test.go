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

var otherGo = flag.String("go", "",
	"the go command of a release to test, also with flags that rebuild its standard library")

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
	words := append([]string{"build", "-C", "testdata", "-o", path}, strings.Fields(arguments)...)
	build := exec.Command(cmp.Or(*otherGo, "go"), words...)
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
		t.Fatalf("supported processes: got %d, want 1", len(processes))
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
	want := []Frame{
		{Function: "work.apply[...]", File: "work/work.go", Line: 20},
		{Function: "work.inlined", File: "work/work.go", Line: 15},
		{Function: "work.reconcile", File: "work/work.go", Line: 13},
	}
	for _, arguments := range builds {
		processes := startWaiting(t, arguments)
		// The compiler adds a function for the `go` statement.
		got := StackOf(Request{Method: "POST", Path: "/one"}, processes)
		if len(got) != 4 || !slices.Equal(got[:3], want) {
			t.Errorf("%s: stack: got %v, want %v and one more frame", arguments, got, want)
		}
		for _, q := range []Request{
			{Method: "POST", Path: "/both"},
			{Method: "POST", Path: "/none"},
			{Method: "PUT", Path: "/one"},
			{Method: "POST", Path: "/one", ContentLength: 1},
		} {
			if got := StackOf(q, processes); got != nil {
				t.Errorf("%s: stack of %+v: got %v, want none", arguments, q, got)
			}
		}
	}
}

func TestAnotherLanguageHasNoStacks(t *testing.T) {
	if processes := new(Programs).Open([]int{start(t, "sleep", "60")}); processes != nil {
		t.Errorf("supported processes: got %v, want none", processes)
	}
}
