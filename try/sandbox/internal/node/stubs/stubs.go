// Package stubs runs the user's programs that stand in for everything outside the API server: the
// external dependency, the application, and commands in Pods. It saves their state as the external
// state of a snapshot, resets it before each run, and reports its changes during a run.
//
// See docs/internals/try.md#pods.
package stubs

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/snapshot"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/recipes"
)

// Store holds the cluster's objects, and other data by digest; see snapshot.Store.
type Store interface {
	SaveBlob([]byte) (digest string, err error)
	Blob(digest string) ([]byte, error)
	Refresh() ([]*snapshot.Object, error)
	Objects() []*unstructured.Unstructured
	ByKey() map[string]*unstructured.Unstructured
}

// Shell runs shell commands in the container of the stubs; see kubelet.Kubelet.
type Shell interface {
	StartShell(command string, program lockstep.Program) (*lockstep.Process, error)
	RunShell(command string, program lockstep.Program) (output []byte, exitCode int, err error)
}

// Config holds what the stubs need from their sandbox.
type Config struct {
	World      *lockstep.World
	Shell      Shell
	Store      Store
	Router     *application.Router // may be nil without app-stub
	Dir        string              // the sandbox's private directory
	Kubeconfig []byte              // an administrator's

	// These are for rest-api.
	Seed func() uint64
	TLS  func(names ...string) (func() *tls.Config, error)
}

// Stubs holds the stubs of a campaign. It is not safe for concurrent use.
type Stubs struct {
	world          *lockstep.World
	shell          Shell
	store          Store
	directories    *directories
	dependency     *dependency
	app            *appStub  // nil without app-stub
	rest           *restStub // nil without rest-api
	watchesCommits bool      // see WatchesCommits
	execCommand    string
	hasPodStub     bool
	router         *application.Router // nil unless any program needs the routes

	// As of the last save or Load.
	dump  string // the digest of the dependency's dump
	files files
	// lockstep.World.StubTurns when the files were last known to be those.
	filesTurns int

	structure structure // the last result of Structured

	run *Run // nil between runs
}

// Open creates the stubs' directories. No program starts before Load.
func Open(campaign *protocol.Campaign, c Config) (*Stubs, error) {
	if err := checkSettings(campaign); err != nil {
		return nil, err
	}
	hasFiles := campaign.GetRestApi() != nil || campaign.GetAppStub() != "" || campaign.GetExecStub() != "" || campaign.GetPodStub() != ""
	directories, err := newDirectories(c, hasFiles)
	if err != nil {
		return nil, fmt.Errorf("creating the stubs' directories: %w", err)
	}
	s := &Stubs{
		world: c.World, shell: c.Shell, store: c.Store, directories: directories,
		execCommand: campaign.GetExecStub(), filesTurns: unknownTurns,
	}
	if err := s.openDependency(campaign); err != nil {
		return nil, fmt.Errorf("creating the dependency's files: %w", err)
	}
	s.hasPodStub = campaign.GetPodStub() != ""
	servers := application.Servers{Hosts: campaign.GetHosts(), RelayDependency: s.RelayDependency}
	if command := campaign.GetAppStub(); command != "" {
		s.app = &appStub{server: s.newServer("app-stub", appKind, command), stubs: s}
		servers.Handler = s.app
	}
	if campaign.GetRestApi() != nil {
		if s.rest, err = newRestStub(s, campaign.GetRestApi(), c); err != nil {
			return nil, err
		}
		servers.Imitate = s.rest.serve
	}
	needsRoutes := s.hasPodStub || SettingWithRoutes(campaign) != "" || s.dependency.command != "" || len(campaign.GetImages()) > 0
	if needsRoutes && c.Router != nil {
		s.router = c.Router
		s.router.Servers = servers
	}
	return s, nil
}

// Close releases the resources of the campaign. s may be nil.
func (s *Stubs) Close() {
	if s != nil {
		s.dependency.journal.close()
	}
}

func checkSettings(c *protocol.Campaign) error {
	switch {
	case c.GetPostgres() != nil && c.GetDependency()+c.GetDependencyDump()+c.GetDependencyRestore() != "":
		return protocol.InputErrorf("`postgres` takes the place of `dependency` and its commands; remove one of them")
	case c.GetRestApi() != nil && c.GetAppStub() != "":
		return protocol.InputErrorf("`rest-api` takes the place of `app-stub`; remove one of them")
	}
	return nil
}

// SettingWithRoutes returns a key of the campaign that cannot work without Config.Router, or "".
func SettingWithRoutes(c *protocol.Campaign) string {
	switch {
	case c.GetAppStub() != "":
		return "app-stub"
	case c.GetRestApi() != nil:
		return "rest-api"
	case c.GetPostgres() != nil:
		return "postgres"
	case len(c.GetHosts()) > 0:
		return "hosts"
	}
	return ""
}

const postgresTitle = "PostgreSQL"

func (s *Stubs) openDependency(c *protocol.Campaign) error {
	root := s.directories.root
	d := &dependency{
		server:         s.newServer("dependency", dependencyKind, c.GetDependency()),
		store:          s.store,
		dumpCommand:    c.GetDependencyDump(),
		restoreCommand: c.GetDependencyRestore(),
		directory:      filepath.Join(root, dependencyKind),
	}
	if c.GetPostgres() != nil {
		dir := filepath.Join(root, "recipes")
		if err := os.CopyFS(dir, recipes.Files); err != nil {
			return err
		}
		d.setting = postgresTitle
		d.command, d.dumpCommand = recipes.Postgres(c.GetPostgres(), dir)
	}
	cache := filepath.Join(root, "cache")
	d.environment = append(d.environment, "CACHE_DIR="+cache)
	s.dependency = d
	s.watchesCommits = d.command != "" && d.dumpCommand != ""
	return os.Mkdir(cache, 0o755)
}

// HasHiddenState reports whether a dependency runs whose state no dump shows.
func (s *Stubs) HasHiddenState() bool { return s.dependency.command != "" && !s.watchesCommits }

// WatchesCommits reports whether each response of the dependency may be a crash point. The controller's
// connections to it must then go through RelayDependency.
func (s *Stubs) WatchesCommits() bool { return s.watchesCommits }

// CheckAlive returns an input error if the dependency or the application stub has exited.
func (s *Stubs) CheckAlive() error {
	if err := s.dependency.checkAlive(); err != nil || s.app == nil {
		return err
	}
	return s.app.checkAlive()
}

// runOf returns the run whose controller has made a connection, or nil. The calls of stubs are only
// forwarded.
func (s *Stubs) runOf(client *lockstep.Conn) *Run {
	if client.IsFromStub() {
		return nil
	}
	return s.run
}

func (s *Stubs) newServer(setting, kind, command string) server {
	return server{setting: setting, command: command, world: s.world, shell: s.shell, environment: s.directories.environment(kind)}
}

// Ports returns the ports at which the dependency and the application stub listen since Load.
func (s *Stubs) Ports() (ports []uint16) {
	addresses := s.dependency.addresses
	if s.app != nil {
		addresses = slices.Concat(addresses, s.app.addresses)
	}
	for _, address := range addresses {
		if !slices.Contains(ports, address.Port()) {
			ports = append(ports, address.Port())
		}
	}
	return ports
}

// savedState is the content of Snapshot.stub_files.
type savedState struct {
	Dump  string // the digest of the dependency's dump, if any
	Files files
}

// Save stores the dependency's dump and the stubs' files, and sets their digests in state.
func (s *Stubs) Save(state *protocol.Snapshot) error {
	dump, err := s.dependency.save()
	if err != nil {
		return s.dependency.dumpFailure(err)
	}
	s.dump = dump
	return s.saveFiles(state)
}

// saveFiles is Save for a dependency whose last dump is still valid.
func (s *Stubs) saveFiles(state *protocol.Snapshot) error {
	found, err := s.currentFiles()
	if err != nil {
		return protocol.InputErrorf("cannot save the files in $%s: %v", directoryVariable, err)
	}
	s.files, s.filesTurns = found, s.world.StubTurns
	if len(found) == 0 && s.app == nil && s.rest == nil {
		state.External, state.StubFiles = s.dump, ""
		return nil
	}
	view := found.view()
	if s.dump != "" {
		text, err := s.store.Blob(s.dump)
		if err != nil {
			return fmt.Errorf("reading the dependency's dump: %w", err)
		}
		view[dependencyKind] = viewOf(text)
	}
	if state.External, err = s.saveJSON(view); err != nil {
		return fmt.Errorf("saving the external state: %w", err)
	}
	if state.StubFiles, err = s.saveJSON(savedState{Dump: s.dump, Files: found}); err != nil {
		return fmt.Errorf("saving the stubs' files: %w", err)
	}
	return nil
}

func (s *Stubs) saveJSON(value any) (digest string, err error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return "", err
	}
	return s.store.SaveBlob(text.Bytes())
}

// Load restores the initial state, and starts the dependency and the application stub. The World must
// have no programs. Time may pass.
func (s *Stubs) Load(state *protocol.Snapshot) error {
	saved, err := s.savedIn(state)
	if err != nil {
		return fmt.Errorf("reading the stubs' saved files: %w", err)
	}
	s.dump, s.files, s.filesTurns = saved.Dump, nil, unknownTurns
	if err := s.directories.write(saved.Files); err != nil {
		return fmt.Errorf("restoring the stubs' files: %w", err)
	}
	if err := s.dependency.load(saved.Dump); err != nil {
		return err
	}
	if s.rest != nil {
		if err := s.rest.load(saved.Files); err != nil {
			return err
		}
	}
	if s.router != nil {
		s.router.Dependency = s.dependency.addresses
	}
	if s.app == nil {
		return s.UpdateRoutes()
	}
	if err := s.app.start(); err != nil {
		return err
	}
	if s.files, err = s.directories.read(); err != nil {
		return fmt.Errorf("reading the files of app-stub: %w", err)
	}
	isFirstStart := state.StubFiles == ""
	if path, differs := s.files.firstDifference(saved.Files); differs && !isFirstStart {
		return protocol.InputErrorf("app-stub changed %s when it was started again; it must continue from the files in $%s, and keep logs elsewhere",
			path, directoryVariable)
	}
	return nil
}

func (s *Stubs) savedIn(state *protocol.Snapshot) (saved savedState, err error) {
	if state.StubFiles == "" {
		return savedState{Dump: state.External}, nil
	}
	text, err := s.store.Blob(state.StubFiles)
	if err != nil {
		return saved, err
	}
	err = json.Unmarshal(text, &saved)
	return saved, err
}

// haveFilesChanged reports whether the files may differ from the saved ones.
func (s *Stubs) haveFilesChanged() bool {
	found, err := s.currentFiles()
	if err != nil || !found.equal(s.files) {
		return true
	}
	s.filesTurns = s.world.StubTurns
	return false
}

// currentFiles reads the files, unless no stub can have written them since the last time.
func (s *Stubs) currentFiles() (files, error) {
	if s.world.Virtual() && s.world.StubTurns == s.filesTurns {
		return s.files, nil
	}
	return s.directories.read()
}

// UpdateRoutes leads the addresses of the current Services and Pods to the programs that serve them.
func (s *Stubs) UpdateRoutes() error {
	if s.router == nil {
		return nil
	}
	if _, err := s.store.Refresh(); err != nil {
		return fmt.Errorf("reading the Services and Pods: %w", err)
	}
	ports := s.Ports()
	if s.rest != nil {
		ports = append(ports, s.rest.ports...)
	}
	err := s.router.Update(s.store.Objects(), ports)
	if err != nil && len(ports) > 0 {
		return protocol.InputErrorf("%v", err)
	}
	return err
}
