package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// neighbour is a second network. The API server is found there at the same address, and so is whatever runs beside. It is for a
// second process of the controller, since in a cluster each Pod has ports of its own, or for one whose talk with what runs beside
// has to pass by us.
type neighbour struct {
	spawn chan func() // runs on a thread of that network
	ports map[int]bool
	heard atomic.Bool // whether somebody there has called
}

func newNeighbour() (*neighbour, error) {
	n := &neighbour{spawn: make(chan func()), ports: map[int]bool{}}
	ready := make(chan error)
	go func() {
		runtime.LockOSThread() // for good: no other goroutine may land in this network
		err := unix.Unshare(unix.CLONE_NEWNET)
		if err == nil {
			err = raiseLoopback()
		}
		ready <- err
		for f := range n.spawn {
			f()
		}
	}()
	return n, <-ready
}

// openNeighbour makes the second network ready for a run, with all that listens here now.
func (s *sandbox) openNeighbour() error {
	if s.neighbour == nil {
		var err error
		if s.neighbour, err = newNeighbour(); err != nil {
			return fmt.Errorf("a second network: %w", err)
		}
	}
	for _, port := range listening() {
		if s.neighbour.ports[port] {
			continue
		}
		s.neighbour.ports[port] = true
		done := make(chan error)
		s.neighbour.spawn <- func() { done <- s.relay(port) }
		if err := <-done; err != nil {
			return fmt.Errorf("a second network: %w", err)
		}
	}
	return nil
}

// listening are the ports of this network, before a controller runs. The first thread, which /proc/self shows, may have left it.
func listening() []int {
	const listens = "0A"
	ports := []int{}
	for _, file := range []string{"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"} {
		text, _ := os.ReadFile(file)
		for _, line := range strings.Split(string(text), "\n") {
			if fields := strings.Fields(line); len(fields) > 3 && fields[3] == listens && !slices.Contains(ports, port(fields[1])) {
				ports = append(ports, port(fields[1]))
			}
		}
	}
	return ports
}

// relay lets a port of our network appear in the one of the calling thread.
func (s *sandbox) relay(port int) error {
	address := fmt.Sprint("127.0.0.1:", port)
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	go func() {
		for {
			theirs, err := listener.Accept()
			if err != nil {
				return
			}
			go s.connect(theirs, address)
		}
	}()
	return nil
}

func (s *sandbox) connect(theirs net.Conn, address string) {
	defer theirs.Close()
	ours, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer ours.Close()
	s.neighbour.heard.Store(true)
	t := &talk{answer: theirs}
	if s.closely && address != s.address && address != s.secureAddress {
		t.look = s.lookOutside
	}
	go func() {
		io.Copy(asking{ours, t}, theirs)
		t.pause()
		ours.Close()
	}()
	io.Copy(t, ours)
}

// talk is a connection to what runs beside. Between an answer and the next request the controller may be stopped, so that is when
// the world is recorded.
type talk struct {
	answer   io.Writer
	look     func() // nil: nobody wants to know
	answered atomic.Bool
}

func (t *talk) Write(b []byte) (int, error) {
	t.answered.Store(true)
	return t.answer.Write(b)
}

func (t *talk) pause() {
	if t.look != nil && t.answered.Swap(false) {
		t.look()
	}
}

// asking is the other direction of a talk.
type asking struct {
	to io.Writer
	*talk
}

func (a asking) Write(b []byte) (int, error) {
	a.pause()
	return a.to.Write(b)
}

// lookOutside records what was done outside by the controller that runs now.
func (s *sandbox) lookOutside() {
	s.door.mu.Lock()
	r := s.door.run
	s.door.mu.Unlock()
	if r != nil {
		r.turn.Lock()
		defer r.turn.Unlock()
		r.lookOutside()
	}
}
