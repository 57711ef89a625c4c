package sandbox

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// server is the dependency or the application stub. It starts again for each run, so that it keeps
// nothing in memory from another.
type server struct {
	key, kind, command string // its setting, the kind of its directory, and its shell command
	process            *lockstep.Process
	output             *process.Tail
}

// The virtual and the real time that a server may take to start.
const serverStartLimit, serverStartTimeout = 30 * time.Second, 2 * time.Minute

// startServer starts a server, and lets time pass until isReady returns nil for the addresses at which
// it listens. Otherwise it returns the last error of isReady.
func (s *sandbox) startServer(one *server, isReady func([]netip.AddrPort) error) (err error) {
	defer time.AfterFunc(serverStartTimeout, s.world.Abort).Stop()
	before := process.ListeningAddresses()
	one.output = &process.Tail{}
	one.process, err = s.world.Start(lockstep.Program{
		Role: lockstep.Server, Command: []string{"sh", "-c", one.command}, Environment: s.stubs.environment(one.kind), Seed: s.entropy.Uint64(), Stdout: one.output,
	})
	if err != nil {
		return err
	}
	for waited := time.Duration(0); ; waited += s.world.Advance(20*time.Millisecond + waited/10) {
		if s.world.Settle(lockstep.Always); s.world.Err() == lockstep.ErrAborted {
			return protocol.InputErrorf("%s did not become idle within %v", one.key, serverStartTimeout)
		} else if s.world.Err() != nil {
			return s.world.Err()
		}
		if err := one.check(); err != nil {
			return err
		}
		addresses := slices.DeleteFunc(process.ListeningAddresses(), func(a netip.AddrPort) bool { return slices.Contains(before, a) })
		if err = isReady(addresses); err == nil {
			for _, address := range addresses {
				if !slices.Contains(s.serverPorts, address.Port()) {
					s.serverPorts = append(s.serverPorts, address.Port())
				}
			}
		}
		if err == nil || waited > serverStartLimit {
			return err
		}
	}
}

// check fails if the server has exited, which would look like a bug of the controller.
func (one *server) check() error {
	if one.process != nil && one.process.Exited() {
		return protocol.InputErrorf("%s exited with code %d: %s", one.key, one.process.ExitCode(), one.lastOutput())
	}
	return nil
}

func (one *server) lastOutput() string {
	if lines := one.output.Lines(8); len(lines) > 1 {
		return "\n  " + strings.Join(lines, "\n  ")
	}
	return one.output.LastLine()
}

// shell runs a stub's command to its end; see lockstep.World.Run.
func (s *sandbox) shell(command string, program lockstep.Program) (output []byte, exitCode int, err error) {
	program.Command, program.Seed = []string{"sh", "-c", command}, s.entropy.Uint64()
	return s.world.Run(program)
}
