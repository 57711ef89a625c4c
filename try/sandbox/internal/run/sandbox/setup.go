package sandbox

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/builtin"
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/rbac"
	"stopgap.dev/sandbox/internal/cluster/snapshot"
	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/node/deployment"
	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/node/rootfs"
	"stopgap.dev/sandbox/internal/node/stubs"
	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/install"
	"stopgap.dev/sandbox/internal/run/manifest"
	"stopgap.dev/sandbox/internal/run/workload"
)

// setUp is the work of one OpenRequest. It creates the campaign's parts of a sandbox.
type setUp struct {
	sandbox  *sandbox
	request  *protocol.OpenRequest
	campaign *protocol.Campaign
	state    *protocol.Snapshot // the part of the initial state that is not in etcd
	plan     *install.Plan
	objects  []*manifest.Manifest // the initial ones, with their Namespaces

	customKinds map[schema.GroupKind]controllers.Kind // of the built-in controllers; an install may add some

	permitsWrites bool // of the controller, during the install
}

// open validates the input, creates the initial snapshot and sends Opened, unless it returns an error.
func open(s *sandbox, q *protocol.OpenRequest) error {
	err := (&setUp{sandbox: s, request: q, campaign: q.Campaign}).attempt()
	if !errors.Is(err, errNeedsWrites) {
		return err
	}
	if err := s.returnToBaseline(q); err != nil {
		return err
	}
	return (&setUp{sandbox: s, request: q, campaign: q.Campaign, permitsWrites: true}).attempt()
}

func (u *setUp) attempt() error {
	s, q := u.sandbox, u.request
	for name, value := range q.Environment {
		os.Setenv(name, value)
	}
	s.dir = cmp.Or(q.Directory, s.keys)
	phases := []func() error{
		u.readInput, u.prepareController, u.defineKinds, u.prepareStubs, u.prepareCluster, u.install, u.planWorkload, u.populate,
		u.admitLate, u.saveInitial,
	}
	for _, phase := range phases {
		if err := phase(); err != nil {
			return err
		}
	}
	if err := s.checkControlPlane(); err != nil {
		return err
	}
	s.reportOpened(q)
	return nil
}

func (s *sandbox) reportOpened(q *protocol.OpenRequest) {
	s.opened = q
	s.explained = map[string][]*protocol.Unreachable{}
	s.variants = map[string]*variant{}
	opened := &protocol.Opened{
		Snapshot:       s.start,
		Isolated:       s.isolated,
		Version:        s.kinds.ServerVersion(),
		Skipped:        s.input.Skipped,
		Limits:         s.limits(),
		ServiceAccount: s.account.Name,
		Webhooks:       s.webhooks.Routes,
		KeepsFiles:     s.mountErr != nil,
		VirtualClock:   s.world.Virtual(),
		Kinds:          s.describeKinds(q.DescribedKinds),
	}
	s.describeEdits(opened)
	s.out.Send(opened)
}

// describeKinds returns the value of Opened.kinds.
func (s *sandbox) describeKinds(names []string) map[string]*protocol.FieldNames {
	kinds := map[string]*protocol.FieldNames{}
	for _, name := range names {
		kind, _, _ := strings.Cut(name, ".")
		if mapping, err := s.kinds.Named(name); err == nil && mapping.GroupVersionKind.Kind == kind {
			objects := slices.Concat(s.snapshots.Hidden(), s.snapshots.Objects())
			kinds[name] = &protocol.FieldNames{Names: facts.FieldNames(mapping.GroupVersionKind, objects)}
		}
	}
	return kinds
}

func (u *setUp) readInput() (err error) {
	s := u.sandbox
	if s.input, s.earlyInput = s.earlyInput, nil; s.input == nil {
		if s.input, err = readInput(u.request); err != nil {
			return err
		}
	}
	if s.snapshots, err = snapshot.NewStore(s.dir, s.server); err != nil {
		return fmt.Errorf("creating the snapshot directory: %w", err)
	}
	horizon := u.campaign.GetHorizon()
	if !s.world.Virtual() {
		horizon = u.campaign.GetRealHorizon()
	}
	if s.horizon, err = time.ParseDuration(horizon); err != nil {
		return fmt.Errorf("the horizon: %w", err)
	}
	return nil
}

func readInput(q *protocol.OpenRequest) (*manifest.Input, error) {
	if err := os.Chdir(cmp.Or(q.WorkingDirectory, ".")); err != nil {
		return nil, fmt.Errorf("entering the working directory: %w", err)
	}
	return manifest.ReadInput(q)
}

// prepareController finds the controller's containers and the bundle's other programs, and issues a certificate for
// their webhooks.
func (u *setUp) prepareController() (err error) {
	s := u.sandbox
	if s.pods, err = deployment.Choose(u.campaign, s.input, u.request.Images); err != nil {
		return err
	}
	hasImage := func(reference string) bool { return image.Match(u.request.Images, reference) != nil }
	u.plan = install.NewPlan(s.input, s.pods.Idle, hasImage)
	webhooks.SkipUnserved(s.input, u.plan.Idle)
	if s.webhooks, err = webhooks.Trust(s.input, s.authority, u.plan.Workloads, s.world.Now()); err != nil {
		return err
	}
	s.pods.UseCertificate(u.certificate(), s.webhooks.Invalid)
	s.bootstrap = webhooks.NewBootstrap(s.webhooks, s.pods, s.horizon)
	return nil
}

// certificate returns the files of the webhooks' certificate, by their keys in a Secret.
func (u *setUp) certificate() map[string][]byte {
	s := u.sandbox
	return map[string][]byte{"tls.crt": s.webhooks.Certificate, "tls.key": s.webhooks.Key, "ca.crt": s.authority.Certificate}
}

// defineKinds leaves only the CRDs in the cluster.
func (u *setUp) defineKinds() (err error) {
	s := u.sandbox
	s.kinds, err = s.resetStorage(s.input)
	s.proxy.Kinds = s.kinds
	return err
}

// prepareStubs creates the stubs and the built-in controllers. It starts no program.
func (u *setUp) prepareStubs() error {
	s, c := u.sandbox, u.campaign
	setting, err := controllers.ParseSetting(c.GetClusterControllers())
	if err != nil {
		return protocol.InputErrorf("cluster-controllers: %v", err)
	}
	manager, err := s.prepareManager(setting)
	if err != nil {
		return err
	}
	if key := stubs.SettingWithRoutes(c); key != "" && s.network.Router == nil {
		return protocol.InputErrorf("%s cannot replace the resolver's configuration: %v", key, s.network.ResolverErr)
	}
	if err := u.prepareKubelet(); err != nil {
		return err
	}
	s.stubs, err = stubs.Open(c, stubs.Config{
		World:      s.world,
		Shell:      s.kubelet,
		Store:      s.snapshots,
		Router:     s.network.Router,
		Dir:        s.private,
		Kubeconfig: s.credentials.Kubeconfig("default"),
		Seed:       s.nextSeed,
		TLS:        s.authority.ServerConfig,
	})
	if err != nil {
		return err
	}
	u.customKinds = controllers.KindsOf(s.input.CRDObjects())
	s.cluster = builtin.New(builtin.Config{
		Options: controllers.Options{
			Kinds:           u.customKinds,
			Backends:        func() []*unstructured.Unstructured { return s.backends },
			RootCertificate: string(s.authority.Certificate),
			Minor:           s.server.Minor,
			Disabled:        setting.Disabled,
			KeepsRunning:    podsNamed(c.GetLongRunning()),
		},
		Now:     s.world.Now,
		Store:   s.snapshots,
		Kinds:   s.kinds,
		Send:    s.upstream.As,
		Kubelet: s.kubelet,
		Manager: manager,
	})
	if s.stubs.WatchesCommits() {
		s.network.Intercept(s.stubs.RelayDependency)
	}
	return nil
}

// prepareKubelet also creates the Pods' network, if there are images.
func (u *setUp) prepareKubelet() error {
	s := u.sandbox
	config := kubelet.Config{
		World: s.world, Seed: s.nextSeed, Store: s.snapshots, Dir: filepath.Join(s.private, "kubelet"),
		Images: u.request.Images, Authority: s.authority,
		Shell: s.shellSpec(u.campaign), Stub: u.campaign.GetPodStub(), HostEnvironment: stubs.PodEnvironment(s.private),
		CanMount: s.mountErr == nil, Homes: s.homes,
		IsOwn: func(pod *unstructured.Unstructured) bool { return s.pods.Owns(pod, s.snapshots.Objects) },
	}
	if len(config.Images) > 0 {
		if !s.world.Virtual() {
			return protocol.InputErrorf("images need the virtual clock: %s", cmp.Or(s.clockWarning, "real-time is set"))
		}
		if s.network.Router == nil {
			return protocol.InputErrorf("images need the cluster's DNS, but the resolver's configuration cannot be replaced: %v", s.network.ResolverErr)
		}
		if err := s.network.OpenNode(); err != nil {
			return protocol.InputErrorf("images: %v", err)
		}
		config.Node = s.network.Node
	}
	s.kubelet = kubelet.New(config)
	return s.checkClients(u.campaign)
}

// shellSpec describes the container of the campaign's stubs, dependency and clients.
func (s *sandbox) shellSpec(c *protocol.Campaign) kubelet.ShellSpec {
	commands := []string{
		c.GetDependency(), c.GetDependencyDump(), c.GetDependencyRestore(), c.GetAppStub(), c.GetExecStub(), c.GetPodStub(),
	}
	if c.GetPostgres() != nil {
		commands = append(commands, "postgres") // for an installation outside the system's directories
	}
	clients := []*protocol.Client{c.GetVerify()}
	for _, step := range c.GetSteps() {
		clients = append(clients, step.GetRun())
	}
	for _, client := range clients {
		if client.GetImage() == "" {
			commands = append(commands, client.GetCommand())
		}
	}
	mounts := append(s.pods.HostFiles(),
		rootfs.Shared(stubs.Root(s.private)),
		rootfs.Shared(stubs.Home(s.private)),
		rootfs.Mount{Source: s.resolvConfPath(), Target: "/etc/resolv.conf", Kind: rootfs.ReadOnly},
	)
	return kubelet.ShellSpec{Commands: commands, Mounts: mounts}
}

func (s *sandbox) checkClients(campaign *protocol.Campaign) error {
	err := s.kubelet.CheckClient("verify", campaign.GetVerify())
	for _, step := range campaign.GetSteps() {
		err = cmp.Or(err, s.kubelet.CheckClient("run", step.GetRun()))
	}
	return err
}

// startStubs starts the dependency and the application stub outside a run.
func (u *setUp) startStubs() error {
	s := u.sandbox
	s.endWorld()
	defer s.world.Set(time.UnixMilli(u.state.TimeMs))
	return s.beginWorld(u.state, uint64(u.campaign.GetSeed()), 0)
}

func (u *setUp) planner() workload.Planner {
	return workload.Planner{Kinds: u.sandbox.kinds, Namespace: u.campaign.GetNamespace()}
}

// prepareCluster starts the stubs and the built-in controllers.
func (u *setUp) prepareCluster() error {
	s := u.sandbox
	u.state = &protocol.Snapshot{TimeMs: s.world.Now().UnixMilli(), Logs: map[string]string{}}
	if err := u.startStubs(); err != nil {
		return err
	}
	namespaces := []string{u.campaign.GetNamespace(), s.pods.Namespace}
	for _, m := range slices.Concat(u.plan.Hooks, u.plan.Workloads) {
		namespaces = append(namespaces, m.Object.GetNamespace())
	}
	u.objects = manifest.WithNamespaces(s.input.Objects, namespaces...)
	s.initial = u.planner().NewInitial(s.upstream.Admin, s.input)
	if err := u.aggregateRoles(); err != nil {
		return err
	}
	if err := s.snapshots.HideExisting(); err != nil {
		return fmt.Errorf("hiding the API server's own objects: %w", err)
	}
	return s.cluster.StartManager()
}

// planWorkload compiles the expressions and plans the steps. Both may name any kind that is installed.
func (u *setUp) planWorkload() (err error) {
	s := u.sandbox
	if s.checks, err = invariant.NewChecks(u.campaign, s.kinds); err != nil {
		return err
	}
	s.workload, err = u.planner().Plan(s.input.Workload)
	return err
}

// populate creates the remaining initial objects that need no webhook.
func (u *setUp) populate() error {
	s := u.sandbox
	if !u.plan.IsEmpty() { // the install has created the controller's Deployments
		if err := u.apply(u.objects, nil); err != nil {
			return err
		}
	} else if err := u.apply(u.objects, u.createOwnDeployments); err != nil {
		return err
	} else if err := u.hideOwnPods(); err != nil {
		return err
	}
	s.given = workload.NewGiven(s.initial, s.workload)
	return u.chooseAccount()
}

// apply creates those of the objects that are new. beforeAdmission may be nil.
func (u *setUp) apply(objects []*manifest.Manifest, beforeAdmission func() error) error {
	initial := u.sandbox.initial
	if err := initial.Add(objects); err != nil {
		return err
	}
	for _, stage := range []workload.Stage{workload.Prerequisites, workload.Admission, workload.Rest} {
		err := initial.ApplyStage(stage)
		if err == nil && stage == workload.Prerequisites && beforeAdmission != nil {
			err = beforeAdmission()
		}
		if err != nil {
			return err
		}
		if err := u.converge(); err != nil {
			return err
		}
	}
	return nil
}

func (u *setUp) createOwnDeployments() error {
	return u.sandbox.pods.Create(u.sandbox.initial.CreateOptional)
}

// converge runs the built-in controllers. The routes let a stub reach the application.
func (u *setUp) converge() error {
	return u.sandbox.cluster.Converge(u.sandbox.stubs.UpdateRoutes)
}

// hideOwnPods hides the controller's Deployments and all that they own.
func (u *setUp) hideOwnPods() error {
	s := u.sandbox
	own := s.pods.Adopt(s.snapshots.Objects())
	if len(own) == 0 {
		return nil
	}
	if err := s.snapshots.Hide(func(o *unstructured.Unstructured) bool { return slices.Contains(own, o) }); err != nil {
		return fmt.Errorf("hiding the controller's own Pods: %w", err)
	}
	if err := s.network.NameHosts(s.pods.Names(0)); err != nil {
		return err
	}
	s.backends = s.pods.Adopted(false)
	if s.network.Router != nil && s.kubelet.HasPrograms() {
		s.network.Router.Own = s.pods.Adopted(s.cluster.HasManager()) // that program lists the Pod of each replica
	}
	return u.converge() // for the Endpoints
}

// chooseAccount sets the controller's identity from Campaign.service_account and the objects.
func (u *setUp) chooseAccount() (err error) {
	s := u.sandbox
	if err := u.aggregateRoles(); err != nil {
		return err
	}
	var custom []schema.GroupResource
	for _, o := range s.snapshots.Hidden() {
		if o.GetKind() == "CustomResourceDefinition" {
			custom = append(custom, schema.ParseGroupResource(o.GetName()))
		}
	}
	requested := cmp.Or(u.campaign.GetServiceAccount(), s.pods.Account)
	if s.account, err = rbac.Choose(requested, s.snapshots.Objects(), custom); err != nil {
		return err
	}
	s.proxy.User = s.account.User()
	return s.useNamespace(cmp.Or(s.pods.Namespace, s.account.Namespace(), u.campaign.GetNamespace()))
}

// aggregateRoles fills in the rules of aggregated ClusterRoles, such as "edit".
func (u *setUp) aggregateRoles() error {
	s := u.sandbox
	if _, err := s.snapshots.Refresh(); err != nil {
		return fmt.Errorf("reading the ClusterRoles: %w", err)
	}
	for _, role := range rbac.Aggregate(append(s.snapshots.Hidden(), s.snapshots.Objects()...)) {
		body, err := json.Marshal(role)
		if err != nil {
			return fmt.Errorf("encoding ClusterRole %s: %w", role.Name, err)
		}
		code, response, err := s.upstream.Admin(http.MethodPut, "/apis/rbac.authorization.k8s.io/v1/clusterroles/"+role.Name, "application/json", body)
		if err != nil {
			return fmt.Errorf("aggregating ClusterRole %s: %w", role.Name, err)
		}
		if code != http.StatusOK {
			return fmt.Errorf("aggregating ClusterRole %s: %s", role.Name, apiserver.ErrorMessage(response))
		}
	}
	if _, err := s.snapshots.Refresh(); err != nil {
		return fmt.Errorf("reading the aggregated ClusterRoles: %w", err)
	}
	return nil
}

// admitLate applies the initial objects that need the controller's webhooks. It runs the controller
// meanwhile, with its writes blocked. Changes to the external state cannot be blocked, so they are undone:
// the first run must make them again, where faults can hit them. The built-in controllers' work is left to
// that run too, because a Pod's effects must not be undone.
func (u *setUp) admitLate() error {
	s, late := u.sandbox, u.sandbox.initial.Late()
	if len(late) == 0 {
		return nil
	}
	if len(u.campaign.GetProcesses()) == 0 {
		return protocol.InputErrorf("%s needs a webhook, but no controller command was given", late[0].Origin())
	}
	before, err := u.save()
	if err != nil {
		return err
	}
	var requests []webhooks.Request
	for _, q := range late {
		requests = append(requests, func() error { return s.initial.Apply(q) })
	}
	start := func() (webhooks.Controller, error) { return startForWebhooks(s, u.request, before) }
	if err := s.bootstrap.Admit(start, requests); err != nil {
		return err
	}
	u.state.TimeMs = s.world.Now().UnixMilli() + 1
	if err := u.startStubs(); err != nil {
		return err
	}
	return u.chooseAccount() // the late objects may name one
}

func (u *setUp) saveInitial() (err error) {
	if err := u.sandbox.initial.CheckUsable(); err != nil {
		return err
	}
	u.sandbox.start, err = u.save()
	return err
}

// save stores a snapshot with the current external state, and returns its ID.
func (u *setUp) save() (string, error) {
	if err := u.sandbox.stubs.Save(u.state); err != nil {
		return "", err
	}
	return u.sandbox.saveNow(u.state)
}
