// Package sandbox implements the server side of try/sandbox/sandbox.proto. It sets up the control plane
// and the initial objects, and then executes runs (see run.go): it restores a snapshot, starts the
// controller, and applies each workload step once the system has converged.
package sandbox

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/application"
	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/manifest"
	"stopgap.dev/sandbox/internal/pki"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
	"stopgap.dev/sandbox/internal/snapshot"
	"stopgap.dev/sandbox/internal/upstream"
)

// sandbox holds the control plane and the configuration that all runs share.
type sandbox struct {
	dir     string // shared with other sandboxes
	private string // this sandbox's own directory
	out     *protocol.Writer

	interrupted context.Context // is done after an InterruptRequest

	isolated   bool
	hasAccount bool           // whether the service account files are mounted
	address    netip.AddrPort // of the proxy
	tls        func() *tls.Config
	kubeconfig string
	token      string
	temporary  *isolate.TempDir // nil if the controller uses the host's TMPDIR

	network             *isolate.Network     // the second network namespace, created on demand
	serverPorts         []uint16             // of the dependency and the application stub
	relays              []*lockstep.Listener // of those ports, in the second namespace
	router              *application.Router  // nil without cluster DNS
	resolverErr         error                // why there is none in an isolated sandbox
	interceptDependency bool                 // whether the controller runs in it

	authority         *pki.Authority
	account           account
	inputs            []*unstructured.Unstructured // the objects in the user's files
	server            *apiserver.Server
	world             *lockstep.World
	upstream          *upstream.Client
	entropy           *rand.Rand // seeds the programs of the current run
	dump              string     // the digest of the dependency's last dump
	proxy             *proxy.Proxy
	kinds             *apiserver.Kinds
	snapshots         *snapshot.Store
	dependency        *dependency
	stubs             *stubFiles
	app               *appStub // nil without app-stub
	cluster           *cluster
	execStub          string
	webhookPorts      []int64
	webhookNamespaces []string // of the webhooks' Services
	mayCertify        bool     // see installsCertificate
	needsCertificate  bool     // whether the controller has attempted such a write
	start             string   // ID of the initial snapshot
	workload          [][]*userRequest
	manual            *manual // nil before the first ControlRequest

	input     *manifest.Input
	created   map[*manifest.Manifest]bool // the initial objects that were not skipped
	namespace string                      // of objects that name none
	pods      pods

	runConfig
}

// Serve handles requests and exits at the end of in, storing snapshots in dir. It must run in the
// child of isolate.Reexec. It returns an error if the control plane cannot start, and reports all
// other errors to out.
func Serve(ctx context.Context, dir string, in io.Reader, out *protocol.Writer) error {
	interrupted, interrupt := context.WithCancel(ctx)
	defer interrupt()
	s := &sandbox{dir: dir, private: isolate.PrivateDir(), out: out, interrupted: interrupted}
	if s.isolated = isolate.SetUp(); s.isolated {
		if err := isolate.HideCredentials(); err != nil {
			return err
		}
		if fixed, err := isolate.MountPrivate(s.private, accountDir); err == nil {
			s.private, s.hasAccount = fixed, true
		}
	}
	if err := isolate.RestrictEnvironment(filepath.Join(s.private, commandsHome)); err != nil {
		return err
	}
	// Read only after SetUp. If it fails, another child starts and needs the same input.
	for q := range protocol.ReadRequests(in, out, interrupt, isolate.Exit) {
		var err error
		switch {
		case q.GetOpen().GetCampaign().GetAppStub() != "" && !s.isolated:
			err = protocol.InputErrorf("app-stub needs a private network, so it does not work with --allow-host-network; %s", namespacesRemedy)
		case q.GetOpen() != nil && !s.isolated && !q.GetOpen().AllowHostNetwork:
			err = protocol.InputErrorf("cannot isolate the network, so the controller could reach real clusters and services; %s, or pass --allow-host-network", namespacesRemedy)
		case q.GetOpen() != nil:
			if s.server == nil {
				if err := s.startControlPlane(ctx, q.GetOpen()); err != nil {
					return err
				}
			}
			err = s.prepare(q.GetOpen())
		case s.snapshots == nil:
			err = protocol.InputErrorf("the first request must be open")
		case q.GetRun() != nil:
			err = s.run(q.GetRun())
		case q.GetControl() != nil:
			err = s.control(q.GetControl())
		case q.GetPause() != nil:
			err = s.pause(q.GetPause())
		}
		if err != nil {
			s.out.Fail(err)
		}
	}
	return nil
}

// startControlPlane starts kube-apiserver and the proxy.
func (s *sandbox) startControlPlane(ctx context.Context, q *protocol.OpenRequest) error {
	if err := s.openWorld(q); err != nil {
		return err
	}
	secret, err := pki.Open(s.dir)
	if err != nil {
		return err
	}
	options := apiserver.Options{Dir: s.private, Assets: q.Assets, Accounts: secret}
	if s.authority = secret; s.isolated { // no other user can connect, so the keys may be predictable
		if s.authority, err = pki.Derive(fmt.Sprint(q.Campaign.GetSeed())); err != nil {
			return err
		}
		options.Address = lockstep.Loopback(serverPort).String()
	}
	options.Authority, s.token = s.authority, s.authority.Token()
	s.upstream = &upstream.Client{World: s.world, Route: s.webhookRoute}
	s.upstream.Hook(&options)
	if s.server, err = apiserver.Start(ctx, options); err != nil {
		return err
	}
	s.upstream.Server = s.server
	if err := s.openProxy(); err != nil {
		return err
	}
	return s.openRouter()
}

// prepare validates the input and creates the initial snapshot.
func (s *sandbox) prepare(q *protocol.OpenRequest) error {
	c := q.Campaign
	for name, value := range q.Environment {
		os.Setenv(name, value)
	}
	var err error
	if s.kinds, err = apiserver.NewKinds(s.server.Config); err != nil {
		return err
	}
	s.proxy.Kinds = s.kinds
	if s.snapshots, err = snapshot.NewStore(s.dir, s.server); err != nil {
		return err
	}
	input, err := manifest.ReadInput(q)
	if err != nil {
		return err
	}
	s.input, s.created, s.namespace = input, map[*manifest.Manifest]bool{}, c.GetNamespace()
	if err := s.choosePods(c.GetProcesses()); err != nil {
		return err
	}
	if err := s.trustWebhooks(input); err != nil {
		return err
	}
	if err := s.define(input.CRDs); err != nil {
		return err
	}
	if err := s.upstream.Normalize(); err != nil {
		return err
	}
	if err := s.configureRuns(c); err != nil {
		return err
	}
	if err := s.openStubs(c); err != nil {
		return err
	}
	s.execStub = c.GetExecStub()
	s.cluster = &cluster{pod: c.GetPodStub(), environment: s.stubs.environment(podKind), shell: s.shell, objects: s.snapshots.Objects, failed: map[string]int{}, options: controllers.Options{
		Kinds: controllers.KindsOf(input.CRDObjects()), RootCertificate: string(s.authority.Certificate), Minor: s.server.Minor,
	}}
	s.cluster.options.PodEnd, s.cluster.options.Hidden = s.cluster.podEnd, s.snapshots.Hidden
	if s.cluster.options.Disabled, err = controllers.Select(c.GetDisableController()...); err != nil {
		return protocol.InputErrorf("disable-controller: %v", err)
	}
	s.dependency = &dependency{
		server: server{key: "dependency", kind: dependencyKind, command: c.GetDependency()}, sandbox: s, dumpCommand: c.GetDependencyDump(), restoreCommand: c.GetDependencyRestore(),
	}
	s.interceptDependency = c.GetThorough() && c.GetDependency() != "" && c.GetDependencyDump() != ""
	if err := s.openApplication(c.GetAppStub()); err != nil {
		return err
	}
	if s.workload, err = s.plan(input.Workload); err != nil {
		return err
	}
	if err := s.beginSetUp(&protocol.Snapshot{TimeMs: s.world.Now().UnixMilli()}, c); err != nil {
		return err
	}
	name, err := s.populate(q)
	if err != nil {
		return err
	}
	s.start, s.cluster.faults = name, c.GetClusterFault() // no cluster faults during setup
	s.out.Send(&protocol.Opened{
		Snapshot: name, Isolated: s.isolated, Version: s.kinds.ServerVersion(),
		Skipped: input.Skipped, Limits: s.limits(), ServiceAccount: s.account.name, VirtualClock: s.world.Virtual(),
	})
	return nil
}

// beginSetUp starts the dependency and the application stub outside a run.
func (s *sandbox) beginSetUp(state *protocol.Snapshot, c *protocol.Campaign) error {
	s.endWorld()
	if err := s.beginWorld(state, uint64(c.GetSeed()), 0); err != nil {
		return err
	}
	defer s.world.Set(time.UnixMilli(state.TimeMs))
	return s.loadExternal(state)
}

const namespacesRemedy = "allow user namespaces (sysctl user.max_user_namespaces, kernel.apparmor_restrict_unprivileged_userns=0) or run as root with CAP_SYS_ADMIN"

// limits returns warnings about features that are unavailable in this sandbox.
func (s *sandbox) limits() []string {
	limits := []string{}
	if s.clockWarning != "" {
		limits = append(limits, s.clockWarning)
	}
	if warning := cmp.Or(s.pods.warning, s.account.warning); warning != "" && s.account.name == "" {
		limits = append(limits, warning)
	}
	if slices.ContainsFunc(s.inputs, func(o *unstructured.Unstructured) bool { return o.GetKind() == "ResourceQuota" }) {
		limits = append(limits, "no quota controller runs: a ResourceQuota is enforced only if its status is given, and its usage never decreases")
	}
	if !s.isolated {
		limits = append(limits, "the controller can reach the host's network, and runs cannot execute in parallel; "+namespacesRemedy)
	}
	if s.resolverErr != nil {
		limits = append(limits, fmt.Sprintf("kubernetes.default.svc does not resolve: %v", s.resolverErr))
	}
	if !s.hasAccount {
		limits = append(limits, "in-cluster configuration is unavailable; the controller must use KUBECONFIG")
	}
	return limits
}
