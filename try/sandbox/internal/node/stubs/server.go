package stubs

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// The time that a server may take to start.
const (
	virtualStartLimit = 30 * time.Second
	realStartLimit    = 2 * time.Minute
)

// server is the dependency or the application stub. It starts again for each run, so that it keeps
// nothing in memory from another.
type server struct {
	setting     string // the key that has its command, or the title of its recipe
	command     string
	world       *lockstep.World
	shell       Shell
	environment []string

	// Of the last start.
	process   *lockstep.Process
	output    *process.Tail
	addresses []netip.AddrPort
}

// start starts the server, and lets time pass until checkReady returns nil. Otherwise it returns the
// last error of checkReady.
func (s *server) start(checkReady func() error) (err error) {
	defer time.AfterFunc(realStartLimit, s.world.Abort).Stop()
	others := process.ListeningAddresses()
	isOther := func(address netip.AddrPort) bool { return slices.Contains(others, address) }
	s.output = &process.Tail{}
	s.process, err = s.shell.StartShell(s.command, lockstep.Program{Role: lockstep.Server, Environment: s.environment, Stdout: s.output})
	if err != nil {
		return fmt.Errorf("starting %s: %w", s.setting, err)
	}
	var waited time.Duration
	for {
		if err := s.settle(); err != nil {
			return err
		}
		s.addresses = slices.DeleteFunc(process.ListeningAddresses(), isOther)
		if err := checkReady(); err == nil || waited > virtualStartLimit {
			return err
		}
		waited += s.world.Advance(20*time.Millisecond + waited/10)
	}
}

// settle runs a starting server until it is idle.
func (s *server) settle() error {
	s.world.Settle(lockstep.Always)
	err := s.world.Err()
	if errors.Is(err, lockstep.ErrAborted) {
		return protocol.InputErrorf("%s did not become idle within %v", s.setting, realStartLimit)
	}
	if err != nil {
		return fmt.Errorf("waiting for %s to become idle: %w", s.setting, err)
	}
	return s.checkAlive()
}

// checkAlive fails if the server has exited, which would look like a bug of the controller.
func (s *server) checkAlive() error {
	if s.process != nil && s.process.Exited() {
		return protocol.InputErrorf("%s exited with code %d: %s", s.setting, s.process.ExitCode(), s.lastOutput())
	}
	return nil
}

func (s *server) lastOutput() string {
	if lines := s.output.Lines(8); len(lines) > 1 {
		return "\n  " + strings.Join(lines, "\n  ")
	}
	return s.output.LastLine()
}
