// Package sandbox implements the server side of try/sandbox/sandbox.proto. It sets up the control plane
// and the initial objects (setup.go), and then executes runs (run.go): it restores the initial snapshot, starts the
// controller, and applies each workload step once the system has converged.
//
// The package only connects others, which own the state, and decides in which order they act. See
// docs/internals/try.md#the-run-loop.
package sandbox

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/builtin"
	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/cluster/rbac"
	"stopgap.dev/sandbox/internal/cluster/snapshot"
	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/affinity"
	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/deployment"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/node/network"
	"stopgap.dev/sandbox/internal/node/rootfs"
	"stopgap.dev/sandbox/internal/node/stubs"
	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
	"stopgap.dev/sandbox/internal/run/manual"
	"stopgap.dev/sandbox/internal/run/workload"
)

// serverPort is kube-apiserver's port in an isolated sandbox. A fixed one keeps snapshots comparable.
const serverPort = 16444

const namespacesRemedy = "allow user namespaces (sysctl user.max_user_namespaces, kernel.apparmor_restrict_unprivileged_userns=0) " +
	"or run as root with CAP_SYS_ADMIN"

// sandbox holds the parts that all runs share.
type sandbox struct {
	keys        string // the directory of the keys that all sandboxes share
	out         *protocol.Writer
	requests    <-chan *protocol.Request // during a run, only answers arrive
	interrupted context.Context          // is done after an InterruptRequest
	isolated    bool
	private     string   // the directory of this sandbox alone
	homes       []string // the user's home directories
	mountErr    error    // why containers cannot have their own root, or nil

	// The control plane, from the first OpenRequest on.
	world        *lockstep.World
	clockWarning string // why the requested virtual clock is unavailable
	authority    *pki.Authority
	server       *apiserver.Server
	upstream     *upstream.Client
	proxy        *proxy.Proxy
	network      *network.Network
	credentials  kubelet.Credentials

	// What campaigns leave behind; see returnToBaseline.
	baseline      baseline
	definitions   definitions
	isStorageNew  bool // no campaign has written to it
	hasServedHost bool // after a pause or a recording

	campaign

	entropy  *rand.Rand      // seeds the programs of the current World
	current  *run            // nil between runs
	manual   *manual.Control // nil before the first ControlRequest
	lastBeat time.Time       // the real time of the last Heartbeat
}

// campaign holds the parts that each OpenRequest replaces; see setUp.
type campaign struct {
	dir       string // for snapshots; shared with other sandboxes
	kinds     *apiserver.Kinds
	snapshots *snapshot.Store
	input     *manifest.Input
	horizon   time.Duration
	checks    *invariant.Checks
	pods      *deployment.Pods
	account   rbac.Account
	namespace string // the controller's default
	webhooks  *webhooks.Services
	bootstrap *webhooks.Bootstrap
	stubs     *stubs.Stubs
	kubelet   *kubelet.Kubelet
	cluster   *builtin.Cluster
	initial   *workload.Initial
	workload  workload.Steps
	given     workload.Given
	start     string // ID of the initial snapshot

	companions   companions
	backends     []*unstructured.Unstructured // see controllers.Options.Backends
	installNotes []string                     // for limits
	installLog   []string                     // begins the log of each reference run

	explained map[string][]*protocol.Unreachable // see explain
	variants  map[string]*variant                // see variantOf

	earlyInput *manifest.Input // of the first OpenRequest, until its set-up takes it

	opened *protocol.OpenRequest // nil unless the set-up has succeeded
}

// Serve handles requests and exits at the end of in. Other sandboxes may share dir. It must run in the
// child of isolate.Reexec. It returns an error if the control plane cannot start or be reused, and
// reports all other errors to out.
func Serve(ctx context.Context, dir string, in io.Reader, out *protocol.Writer) error {
	interrupted, interrupt := context.WithCancel(ctx)
	defer interrupt()
	s := &sandbox{keys: dir, out: out, interrupted: interrupted}
	if err := s.isolate(); err != nil {
		return err
	}
	// Read only after isolate. If that fails, another child starts and needs the same input.
	s.requests = protocol.ReadRequests(in, out, interrupt, isolate.Exit)
	for q := range s.requests {
		if err := s.checkRequest(q); err != nil {
			out.Fail(err)
			continue
		}
		if q.GetOpen() != nil && s.server == nil {
			var err error
			if s.earlyInput, err = readInput(q.GetOpen()); err != nil { // the server takes seconds to start
				out.Fail(err)
				continue
			}
			if err := s.startControlPlane(ctx, q.GetOpen()); err != nil {
				return err
			}
			s.saveBaseline(q.GetOpen())
		} else if q.GetOpen() != nil && s.changeSteps(q.GetOpen()) {
			s.reportOpened(q.GetOpen())
			continue
		} else if q.GetOpen() != nil {
			if err := s.returnToBaseline(q.GetOpen()); err != nil {
				return err
			}
		}
		if err := s.handle(q); err != nil {
			out.Fail(err)
		}
	}
	return nil
}

// isolate hides the host from the sandbox's programs, as far as this machine permits.
func (s *sandbox) isolate() error {
	s.private, s.homes = isolate.PrivateDir(), isolate.Homes()
	s.mountErr = errors.New("namespaces are denied")
	s.isolated = isolate.SetUp()
	if s.isolated {
		if err := isolate.HideCredentials(); err != nil {
			return fmt.Errorf("hiding the host's credentials: %w", err)
		}
		if fixed, err := isolate.MountPrivate(s.private); err == nil {
			s.private = fixed
		}
		s.mountErr = rootfs.Check(s.private)
	}
	if err := isolate.RestrictEnvironment(stubs.Home(s.private)); err != nil {
		return fmt.Errorf("restricting the environment: %w", err)
	}
	return nil
}

// checkRequest returns an input error for a request that this sandbox cannot serve now.
func (s *sandbox) checkRequest(q *protocol.Request) error {
	open := q.GetOpen()
	switch {
	case open == nil && s.start == "":
		return protocol.InputErrorf("the first request must be open")
	case open == nil || s.isolated:
		return nil
	case stubs.SettingWithRoutes(open.GetCampaign()) != "":
		return protocol.InputErrorf("%s needs a private network, so it does not work with --allow-host-network; %s",
			stubs.SettingWithRoutes(open.GetCampaign()), namespacesRemedy)
	case len(open.GetCampaign().GetImages()) > 0:
		return protocol.InputErrorf("images need network, mount and user namespaces, which this machine denies; %s", namespacesRemedy)
	case !open.AllowHostNetwork:
		return protocol.InputErrorf("cannot isolate the network, so the controller could reach real clusters and services; "+
			"%s, or pass --allow-host-network", namespacesRemedy)
	}
	return nil
}

// handle sends the responses to a request, unless it returns an error.
func (s *sandbox) handle(q *protocol.Request) error {
	switch {
	case q.GetOpen() != nil:
		return open(s, q.GetOpen())
	case q.GetRun() != nil:
		return s.run(q.GetRun())
	case q.GetControl() != nil:
		return s.control(q.GetControl())
	case q.GetPause() != nil:
		return s.pause(q.GetPause())
	}
	return nil
}

// startControlPlane starts kube-apiserver and the proxy.
func (s *sandbox) startControlPlane(ctx context.Context, q *protocol.OpenRequest) error {
	if err := s.openWorld(q); err != nil {
		return err
	}
	secret, err := pki.Open(s.keys)
	if err != nil {
		return fmt.Errorf("opening the campaign's keys: %w", err)
	}
	options := apiserver.Options{Dir: s.private, Assets: q.Assets, Authority: secret}
	if s.isolated { // no other user can connect, so the keys may be predictable
		if options.Authority, err = pki.Derive(fmt.Sprint(q.Campaign.GetSeed())); err != nil {
			return fmt.Errorf("creating the certificate authority: %w", err)
		}
		options.Address = lockstep.Loopback(serverPort).String()
	}
	s.authority = options.Authority
	s.upstream = &upstream.Client{World: s.world, Route: s.routeWebhook}
	s.upstream.Hook(&options)
	if s.server, err = apiserver.Start(ctx, options); err != nil {
		return err
	}
	s.upstream.Server = s.server
	if err := builtin.GrantPermissions(s.server); err != nil {
		return err
	}
	return s.openProxy()
}

// openWorld checks the virtual clock's program. If that fails, runs use real time.
func (s *sandbox) openWorld(q *protocol.OpenRequest) error {
	day, err := time.Parse(time.DateOnly, q.Campaign.GetDate())
	if err != nil {
		return protocol.InputErrorf("date: %v", err)
	}
	s.world = lockstep.Real()
	if !q.Campaign.GetRealTime() {
		if virtual, err := lockstep.Open(q.Tracer, s.isolated); err == nil {
			s.world = virtual
			go affinity.Keep(s.interrupted)
		} else {
			s.clockWarning = fmt.Sprintf("runs use real time, so they are not reproducible and long timers are not tested: %v", err)
		}
	}
	s.world.Set(convergence.StartTime(day))
	return nil
}

// openProxy serves the API to the sandbox's programs.
func (s *sandbox) openProxy() (err error) {
	token := s.authority.Token()
	s.proxy = &proxy.Proxy{World: s.world, Upstream: s.upstream, Authority: s.authority}
	if !s.isolated { // other users can connect
		s.proxy.Token = token
	}
	s.proxy.TLS, err = s.authority.ServerConfig("kubernetes.default.svc", "kubernetes.default.svc.cluster.local", "kubernetes.default", "kubernetes")
	if err != nil {
		return fmt.Errorf("issuing the proxy's certificate: %w", err)
	}
	if s.network, err = network.Open(s.world, s.isolated, s.proxy.Serve); err != nil {
		return err
	}
	s.credentials = kubelet.Credentials{Address: s.network.Address, Authority: s.authority.Certificate, Token: token}
	if err := s.useNamespace("default"); err != nil {
		return err
	}
	return s.network.OpenRouter(s.resolvConfPath())
}

func (s *sandbox) resolvConfPath() string { return filepath.Join(s.private, "resolv.conf") }

// useNamespace sets the controller's default namespace, in which the stubs also resolve names.
func (s *sandbox) useNamespace(namespace string) error {
	s.namespace = namespace
	return os.WriteFile(s.resolvConfPath(), []byte(application.ResolvConf(namespace)), 0o644)
}

// startReplica starts the controller's Pods; see kubelet.Kubelet.StartReplica.
func (s *sandbox) startReplica(start deployment.Start, credentials kubelet.Credentials, output io.Writer) (*kubelet.Replica, error) {
	start.Namespace = s.namespace
	spec, err := s.pods.Replica(start)
	if err != nil {
		return nil, err
	}
	spec.Network, spec.Credentials, spec.Output = s.network.Of(start.Replica), credentials, output
	return s.kubelet.StartReplica(spec)
}

// checkControlPlane fails if any response so far cannot be trusted.
func (s *sandbox) checkControlPlane() error {
	if err := s.server.Err(); err != nil { // a server that has died also fails an audit
		return err
	}
	if err := s.upstream.Err(); err != nil {
		return &protocol.Failure{Source: protocol.Failure_INTERNAL, Message: "this is a bug in Stopgap; please report it: " + err.Error()}
	}
	return nil
}

// routeWebhook implements upstream.Client.Route. As through a Service, a call reaches a real Pod that is selected, or
// else a replica that is running and not paused, if there is one.
func (s *sandbox) routeWebhook(to apiserver.Service) (namespace *isolate.Network, port uint16) {
	objects := s.snapshots.Objects()
	port = s.webhooks.TargetPort(objects, to)
	selector := webhooks.SelectorOf(objects, to)
	isSelected := func(pod *unstructured.Unstructured) bool { return selector.Matches(labels.Set(pod.GetLabels())) }
	if s.kubelet != nil && !slices.ContainsFunc(s.pods.Adopted(false), isSelected) {
		if namespace = s.kubelet.NetworkOf(to.Namespace, selector); namespace != nil {
			return namespace, port
		}
	}
	if s.current != nil {
		if active := s.current.replicas.Active(); len(active) > 0 {
			namespace = s.network.Of(active[0].Index)
		}
	}
	return namespace, port
}

// beginWorld starts the stubs and the generated values from state.
func (s *sandbox) beginWorld(state *protocol.Snapshot, seed uint64, order uint32) error {
	s.upstream.Begin(seed)
	s.seedPrograms(state, seed)
	if err := s.kubelet.Reset(); err != nil {
		return err
	}
	s.kubelet.Attach(kubelet.Run{Logs: state.Logs, OnLine: func(string) {}, Fail: func(error) {}})
	if err := s.world.Reset(time.UnixMilli(state.TimeMs), orderSeed(seed, order)); err != nil {
		return err
	}
	return s.stubs.Load(state)
}

// seedPrograms gives new programs other random numbers than those that led to state, so a
// regenerated password does not look retained.
func (s *sandbox) seedPrograms(state *protocol.Snapshot, seed uint64) {
	origin := fmt.Appendln(nil, seed, state.Version, state.TimeMs, state.External, len(state.Execs))
	s.entropy = rand.New(rand.NewChaCha8(sha256.Sum256(origin)))
}

func orderSeed(seed uint64, order uint32) uint64 {
	if order == 0 {
		return 0
	}
	return seed<<32 | uint64(order)
}

// endWorld kills all programs, including the stubs and the Pods.
func (s *sandbox) endWorld() {
	if s.current != nil {
		s.current.stubs.Detach()
	}
	s.current, s.proxy.Session = nil, nil
	s.world.AfterTurn, s.world.AfterPodTurn = nil, nil
	s.world.Close()
	if s.kubelet != nil {
		s.kubelet.Close()
	}
	s.upstream.CloseWebhooks()
	s.network.Reset()
}

// nextSeed returns the seed of the next program of the current World.
func (s *sandbox) nextSeed() uint64 { return s.entropy.Uint64() }

// saveNow stores a snapshot with the current time. Rounding up keeps the clock of a run from it
// ahead of all stored timestamps.
func (s *sandbox) saveNow(state *protocol.Snapshot) (id string, err error) {
	state.TimeMs = s.world.Now().UnixMilli() + 1
	if s.snapshots.Start.IsZero() {
		s.snapshots.Start = s.world.Now()
	}
	if id, err = s.snapshots.Save(state); err != nil {
		return "", fmt.Errorf("saving a snapshot: %w", err)
	}
	return id, nil
}

// control performs one action and sends the response, unless it returns an error.
func (s *sandbox) control(q *protocol.ControlRequest) (err error) {
	if !s.isolated || !s.world.Virtual() {
		return protocol.InputErrorf("a network namespace and the virtual clock are required: %s", strings.Join(s.limits(), "; "))
	}
	if s.manual == nil {
		config := manual.Config{
			Proxy: s.proxy, Snapshots: s.snapshots, Cluster: s.cluster, Shell: s.kubelet,
			Credentials: s.credentials, Start: s.startReplica,
		}
		if s.manual, err = manual.Open(config); err != nil {
			return err
		}
	}
	reply, err := s.manual.Do(q)
	if err := cmp.Or(s.checkControlPlane(), err); err != nil {
		return err
	}
	s.out.Send(reply)
	return nil
}

// limits returns warnings about features that are unavailable in this sandbox.
func (s *sandbox) limits() []string {
	limits := slices.Clone(s.installNotes)
	if s.clockWarning != "" {
		limits = append(limits, s.clockWarning)
	}
	if warning := cmp.Or(s.pods.Warning, s.account.Warning); warning != "" && s.account.Name == "" {
		limits = append(limits, warning)
	}
	if !s.isolated {
		limits = append(limits, "the controller can reach the host's network, and runs cannot execute in parallel; "+namespacesRemedy)
	}
	if err := s.network.ResolverErr; err != nil {
		limits = append(limits, fmt.Sprintf("kubernetes.default.svc does not resolve: %v", err))
	}
	if s.mountErr != nil {
		limits = append(limits, fmt.Sprintf("the controller runs on the host's files, and must use KUBECONFIG: %v", s.mountErr))
	}
	return limits
}
