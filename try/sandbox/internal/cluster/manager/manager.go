// Package manager runs the real kube-controller-manager in lockstep, for `cluster-controllers: [real]`.
//
// The program reads and watches freely, but each of its writes is held until the package builtin performs
// it. The real controllers therefore act at the same points of a run as the imitated controllers, and wait
// for a restarting controller under test as those do. See docs/internals/try.md#the-proxy.
package manager

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/observe/convergence"
)

const (
	// The controllers check every 100 ms whether their caches are filled, some of them several times in a row.
	cachePoll    = 101 * time.Millisecond
	startUpPolls = 5
	// reactionTime is how long the controllers may take to react to a change. The Job controller collects
	// events for a second.
	reactionTime = 2 * time.Second
)

// Config holds what kube-controller-manager needs from its sandbox.
type Config struct {
	World       *lockstep.World // with a virtual clock
	Command     []string        // without flags
	Controllers []string        // the items of the flag --controllers
	Dir         string          // for its files
	Kubeconfig  []byte
	Seed        func() uint64
	Version     func() uint64 // of the stored objects
}

// Manager is the kube-controller-manager of a sandbox. It is not safe for concurrent use.
type Manager struct {
	config  Config
	process *lockstep.Process
	output  *process.Tail
	held    []*Write // oldest first

	isSettling bool
	version    uint64    // of the objects that the program has seen
	changed    time.Time // when it saw that version first
	deadline   time.Time
}

// Write is a request that waits for Manager.Perform.
type Write struct {
	*controllers.Act
	GenerateName string

	send     func() *lockstep.Response
	response *lockstep.Response
}

// New starts no program.
func New(config Config) *Manager { return &Manager{config: config} }

// Start starts the program in a World that has been reset, and lets it fill its caches. That takes
// half a second of virtual time.
func (m *Manager) Start() (err error) {
	c := m.config
	*m = Manager{config: c, output: &process.Tail{}}
	kubeconfig := filepath.Join(c.Dir, "manager.kubeconfig")
	if err := os.WriteFile(kubeconfig, c.Kubeconfig, 0o600); err != nil {
		return fmt.Errorf("writing the credentials of kube-controller-manager: %w", err)
	}
	m.process, err = c.World.Start(lockstep.Program{
		Role: lockstep.Manager,
		Command: append(slices.Clone(c.Command),
			"--kubeconfig="+kubeconfig, "--controllers="+strings.Join(c.Controllers, ","),
			"--secure-port=0", "--leader-elect=false",
			"--kube-api-qps=-1", "--kube-api-content-type=application/json",
		),
		Environment: []string{"TZ=UTC", "GOMAXPROCS=1", "GOGC=400"},
		Seed:        c.Seed(),
		Stdout:      m.output,
	})
	if err != nil {
		return fmt.Errorf("starting kube-controller-manager: %w", err)
	}
	for range startUpPolls {
		if _, err := m.Pending(); err != nil {
			return err
		}
		c.World.Advance(cachePoll)
	}
	return nil
}

// Hold suspends the task that serves a write until Perform has called send, and returns the response.
func (m *Manager) Hold(act *controllers.Act, generateName string, send func() *lockstep.Response) *lockstep.Response {
	w := &Write{Act: act, GenerateName: generateName, send: send}
	m.held = append(m.held, w)
	m.config.World.Wait(lockstep.Immediate, func() bool { return w.response != nil })
	return w.response
}

// Pending lets the program react to all changes and due timers, and returns its held writes, oldest first.
// It returns an error if the program has exited.
func (m *Manager) Pending() ([]*Write, error) {
	if m.isSettling { // one of its reads is waiting for a conversion webhook
		return nil, nil
	}
	m.isSettling = true
	nextTimer := m.config.World.SettleManager()
	m.isSettling = false
	if m.process.Exited() {
		return nil, fmt.Errorf("kube-controller-manager has exited with code %d: %s", m.process.ExitCode(), m.output.LastLine())
	}
	now := m.config.World.Now()
	if version := m.config.Version(); version != m.version {
		m.version, m.changed = version, now
	}
	m.deadline = now.Add(convergence.NewTracker(0, m.changed).Jump(now, nextTimer))
	return slices.Clone(m.held), nil
}

// Perform sends a held write to the API server. The program receives the response in the next call of Pending.
func (m *Manager) Perform(w *Write) *lockstep.Response {
	m.held = slices.DeleteFunc(m.held, func(other *Write) bool { return other == w })
	w.response = w.send()
	return w.response
}

// Deadline returns when to call Pending again. The program's timers are late as those of the controller under
// test are; see convergence.Tracker.Jump.
func (m *Manager) Deadline() time.Time { return m.deadline }

// MayReact reports whether the last change that Pending has seen is so recent that a write may still follow.
func (m *Manager) MayReact() bool { return m.config.World.Now().Sub(m.changed) < reactionTime }

// Wait advances the clock to the Deadline. During a run, only the run's loop may advance the clock.
func (m *Manager) Wait() error {
	world := m.config.World
	world.Advance(m.deadline.Sub(world.Now()))
	return world.Err()
}
