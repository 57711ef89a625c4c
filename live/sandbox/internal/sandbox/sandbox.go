// Package sandbox implements the server side of live/sandbox.proto. It sets up the control plane
// and the initial objects, and then executes runs (see run.go): it restores a snapshot, starts the
// controller, and alternates between the controller and the built-in controllers until both are
// idle.
package sandbox

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/manifest"
	"stopgap.dev/sandbox/internal/pki"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
	"stopgap.dev/sandbox/internal/snapshot"
)

// sandbox holds the control plane and the configuration that all runs share.
type sandbox struct {
	dir     string // shared with other sandboxes
	private string // this sandbox's own directory
	out     *protocol.Writer

	isolated      bool
	hasAccount    bool // whether the service account files are mounted
	address       string
	secureAddress string
	ports         map[int]bool // the proxy's ports; nil in a private network namespace
	kubeconfig    string
	token         string
	temporary     *isolate.TempDir // nil if the controller uses the host's TMPDIR

	network             *isolate.Network // the second network namespace, created on demand
	relayed             map[int]bool     // ports relayed into it
	relayUsed           atomic.Bool      // whether a process in it has connected
	interceptDependency bool             // whether the controller runs in it

	authority    *pki.Authority
	account      account
	inputs       []*unstructured.Unstructured // the objects in the user's files
	server       *apiserver.Server
	helpers      []int // PIDs of the control plane
	proxy        *proxy.Proxy
	kinds        *apiserver.Kinds
	snapshots    *snapshot.Store
	dependency   *dependency
	cluster      *cluster
	execStub     string
	webhookPorts []int64
	start        string // ID of the initial snapshot
	workload     [][]*userRequest
	invariants   []*invariant.Invariant
	expectations []*invariant.Invariant
	allowUnready []string
	allowErrors  []string
}

// Serve handles requests until the channel is closed, storing snapshots in dir. It must run in the
// child of isolate.Reexec. It returns an error if the control plane cannot start, and reports all
// other errors to out.
func Serve(ctx context.Context, dir string, requests <-chan *protocol.Request, out *protocol.Writer) error {
	s := &sandbox{dir: dir, private: isolate.PrivateDir(), out: out}
	if s.isolated = isolate.SetUp(); s.isolated {
		if err := isolate.HideCredentials(); err != nil {
			return err
		}
	}
	if err := isolate.RestrictEnvironment(filepath.Join(s.private, "commands-home")); err != nil {
		return err
	}
	var err error
	if s.authority, err = pki.Open(dir); err != nil {
		return err
	}
	s.token = s.authority.Token()
	for q := range requests {
		var err error
		switch {
		case q.GetOpen() != nil && !s.isolated && !q.GetOpen().AllowHostNetwork:
			err = protocol.InputErrorf("cannot isolate the network, so the controller could reach real clusters and services; %s, or pass --allow-host-network", namespacesRemedy)
		case q.GetOpen() != nil:
			if s.server == nil {
				if err := s.startServer(ctx, q.GetOpen().Assets); err != nil {
					return err
				}
			}
			err = s.prepare(q.GetOpen())
		case s.snapshots == nil:
			err = protocol.InputErrorf("the first request must be open")
		case q.GetRun() != nil:
			var r *run
			if r, err = s.begin(q.GetRun()); err == nil {
				r.follow(requests)
			}
		case q.GetCheck() != nil:
			err = s.check(q.GetCheck())
		default: // addressed to a run whose end has already been reported
		}
		if err != nil {
			s.out.Fail(err)
		}
	}
	return nil
}

// startServer starts the kube-apiserver in the directory assets, and the proxy.
func (s *sandbox) startServer(ctx context.Context, assets string) error {
	var err error
	s.server, err = apiserver.Start(ctx, apiserver.Options{
		Dir: s.private, Assets: assets, Authority: s.authority, Run: s.startHelper, WebhookPort: s.webhookPort,
	})
	if err != nil {
		return err
	}
	s.proxy = &proxy.Proxy{Server: s.server}
	return s.open()
}

// startHelper starts a part of the control plane.
func (s *sandbox) startHelper(command, environment []string) (<-chan struct{}, func() string, error) {
	p, err := process.Start(command, environment, nil)
	if err != nil {
		return nil, nil, err
	}
	s.helpers = append(s.helpers, p.PID())
	return p.Done, func() string { return p.Output.LastLine() }, nil
}

// prepare validates the input and creates the initial snapshot.
func (s *sandbox) prepare(q *protocol.OpenRequest) error {
	for name, value := range q.Environment {
		os.Setenv(name, value)
	}
	var err error
	if s.kinds, err = apiserver.NewKinds(s.server.Config); err != nil {
		return err
	}
	if s.snapshots, err = snapshot.NewStore(s.dir, s.server); err != nil {
		return err
	}
	input, err := manifest.ReadInput(q)
	if err != nil {
		return err
	}
	if err := s.trustWebhooks(input); err != nil {
		return err
	}
	if err := s.define(input.CRDs); err != nil {
		return err
	}
	if s.invariants, err = s.compile("--invariant", q.Invariants); err != nil {
		return err
	}
	if s.expectations, err = s.compile("--expect", q.Expectations); err != nil {
		return err
	}
	s.allowUnready, s.allowErrors = q.AllowUnready, q.AllowErrors
	if err := checkClusterFaults(q.ClusterFaults); err != nil {
		return err
	}
	s.execStub = q.ExecStub
	s.cluster = &cluster{pod: q.PodStub, failed: map[string]int{}, options: controllers.Options{
		Kinds: controllers.KindsOf(input.CRDObjects()), RootCertificate: string(s.authority.Certificate),
	}}
	s.cluster.options.PodEnd = s.cluster.podEnd
	s.dependency = &dependency{snapshots: s.snapshots, dumpCommand: q.DependencyDump, restoreCommand: q.DependencyRestore}
	s.interceptDependency = q.Thorough && q.Dependency != "" && q.DependencyDump != "" && len(s.webhookPorts) == 0 // the API server cannot reach webhooks in the second namespace
	if err := s.dependency.start(q.Dependency); err != nil {
		return err
	}
	if s.workload, err = s.plan(input.Workload); err != nil {
		return err
	}
	name, err := s.populate(q, input.Objects)
	if err != nil {
		return err
	}
	s.start, s.cluster.faults = name, q.ClusterFaults // no cluster faults during setup
	s.out.Send(&protocol.Opened{
		Snapshot: name, Isolated: s.isolated, Version: s.kinds.ServerVersion(),
		Skipped: input.Skipped, Limits: s.limits(), ServiceAccount: s.account.name,
	})
	return nil
}

// compile compiles the CEL values of a flag and checks their kinds.
func (s *sandbox) compile(flag string, texts []string) ([]*invariant.Invariant, error) {
	all, err := invariant.Compile(flag, texts)
	for _, r := range all {
		if r.Kind == "" {
			continue
		}
		if _, err := s.kinds.Named(r.Kind); err != nil {
			return nil, protocol.InputErrorf("invalid %s %q: %v", flag, r.Text, err)
		}
	}
	return all, err
}

const namespacesRemedy = "allow user namespaces (sysctl user.max_user_namespaces, kernel.apparmor_restrict_unprivileged_userns=0) or run as root with CAP_SYS_ADMIN"

// limits returns warnings about features that are unavailable in this sandbox.
func (s *sandbox) limits() []string {
	limits := []string{}
	if s.account.warning != "" {
		limits = append(limits, s.account.warning)
	}
	if !s.isolated {
		limits = append(limits, "the controller can reach the host's network, and runs cannot execute in parallel; "+namespacesRemedy)
	}
	if !s.hasAccount {
		limits = append(limits, "in-cluster configuration is unavailable; the controller must use KUBECONFIG")
	}
	return limits
}

// violations returns the invariants that the current state violates.
func (s *sandbox) violations() (all []*protocol.InvariantResult) {
	for _, r := range s.invariants {
		if result := r.Check(s.snapshots.Objects()); !result.Holds {
			all = append(all, result)
		}
	}
	return all
}

func (s *sandbox) check(q *protocol.CheckRequest) error {
	objects, err := s.snapshots.ObjectsOf(q.Snapshot)
	if err != nil {
		return err
	}
	checked := &protocol.Checked{}
	for _, r := range s.invariants {
		checked.Results = append(checked.Results, r.Check(objects))
	}
	s.out.Send(checked)
	return nil
}
