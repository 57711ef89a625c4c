package sandbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/node/deployment"
	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/install"
	"stopgap.dev/sandbox/internal/run/manifest"
	"stopgap.dev/sandbox/internal/run/workload"
)

// installer runs the bundle's hooks and other workloads in the order of `helm install --wait`. They are ordinary Pods
// meanwhile. install_wait.go lets their time pass. See docs/internals/try.md#the-install.
type installer struct {
	*setUp
	run       *run
	workloads []*awaited                                        // those of the plan
	hooks     map[*manifest.Manifest]*unstructured.Unstructured // that exist

	lastStep   time.Time // of the installer itself
	controller controllerState
}

// errNeedsWrites ends an attempt that may have failed because the controller's writes were blocked.
var errNeedsWrites = errors.New("the install may need the controller's writes")

// install leaves the cluster as the bundle's programs have left it, and hides their objects.
func (u *setUp) install() (err error) {
	s := u.sandbox
	if u.plan.IsEmpty() {
		return nil
	}
	if err := u.apply(u.objectsWhere(precedesInstall), nil); err != nil {
		return err
	}
	before, err := u.save()
	if err != nil {
		return err
	}
	if s.checks, err = invariant.NewChecks(&protocol.Campaign{}, s.kinds); err != nil {
		return err
	}
	s.companions.locks = map[election.Key]bool{}
	in := &installer{setUp: u, hooks: map[*manifest.Manifest]*unstructured.Unstructured{}}
	if in.run, err = begin(s, setUpRequest(u.request), runOptions{snapshot: before, isInstall: true, onlyWrites: in.permits}); err != nil {
		return err
	}
	err = in.takeSteps()
	in.run.end()
	if err != nil && in.controller.wasBlocked {
		return errNeedsWrites
	} else if err != nil {
		return in.run.withLog(err)
	}
	if u.permitsWrites {
		s.installNotes = append(s.installNotes, "the install seems stuck without the controller's writes, so no fault hits those of its first start")
	}
	if err := cmp.Or(s.kubelet.KeepInstalled(), in.hideInstalled()); err != nil {
		return err
	}
	u.state.TimeMs = s.world.Now().UnixMilli() + 1
	return u.startStubs()
}

func (u *setUp) objectsWhere(holds func(*manifest.Manifest) bool) []*manifest.Manifest {
	return slices.DeleteFunc(slices.Clone(u.objects), func(m *manifest.Manifest) bool { return !holds(m) })
}

// isPlain reports whether an object neither needs a CRD nor starts a program, nor restricts others.
func isPlain(m *manifest.Manifest) bool {
	return !workload.IsCustom(m) && !manifest.MakesPods(m.Object) && m.Object.GroupVersionKind().Group != "admissionregistration.k8s.io"
}

// precedesInstall selects the Namespaces, and those of the user's objects that the bundle may need, such as a Secret.
func precedesInstall(m *manifest.Manifest) bool {
	return isPlain(m) && (m.Source != manifest.InBundle || m.Object.GetKind() == "Namespace")
}

func (in *installer) takeSteps() error {
	steps := []func() error{
		func() error { return in.runHooks(manifest.PreInstall) },
		in.createObjects,
		func() error { return in.awaitWithoutEffects(in.workloads...) },
		func() error { return in.runHooks(manifest.PostInstall) },
		in.awaitQuiet,
		in.stopController,
	}
	for _, step := range steps {
		in.run.watchdog.Reset(in.run.timeout())
		if err := cmp.Or(step(), in.sandbox.kinds.Refresh()); err != nil { // a program may have added a CRD
			return err
		}
	}
	return nil
}

// createObjects creates all of the bundle that is no hook. As in Helm, admission comes after the workloads.
func (in *installer) createObjects() error {
	if err := cmp.Or(in.apply(in.objectsWhere(isPlain), nil), in.createOwnDeployments()); err != nil {
		return err
	}
	for _, m := range in.plan.Workloads {
		created, err := in.create(m)
		if err != nil {
			return err
		}
		in.workloads = append(in.workloads, &awaited{manifest: m, uid: created.GetUID()})
	}
	if err := in.apply(in.objectsWhere(func(m *manifest.Manifest) bool { return m.Source == manifest.InBundle }), nil); err != nil {
		return err
	}
	in.controller.phase = created
	inputs := in.sandbox.input.AllObjects()
	_, err := in.fillSecrets(func(name types.NamespacedName) bool { return install.IsIssued(name, inputs) })
	return cmp.Or(err, in.aggregateRoles())
}

// create waits for the webhooks that the object needs. It returns nil if the object's kind is not served.
func (in *installer) create(m *manifest.Manifest) (stored *unstructured.Unstructured, err error) {
	isOver := func() bool {
		stored, err = in.sandbox.initial.Create(m)
		_, isUnavailable := errors.AsType[webhooks.UnavailableError](err)
		return !isUnavailable
	}
	if hasEnded, failure := in.workUntil(isOver); failure != nil {
		return nil, failure
	} else if !hasEnded {
		return nil, protocol.InputErrorf("%v", err)
	}
	in.lastStep = in.run.Now()
	_, refreshErr := in.sandbox.snapshots.Refresh()
	return stored, cmp.Or(err, refreshErr)
}

func (in *installer) runHooks(event string) error {
	hooks := in.plan.HooksOf(event)
	if event == manifest.PostInstall && len(hooks) > 0 { // they may call the controller
		if err := cmp.Or(in.awaitQuiet(), in.startController(), in.awaitQuiet()); err != nil {
			return err
		}
	}
	for _, m := range hooks {
		if err := in.runHook(m); err != nil {
			return err
		}
	}
	for _, m := range slices.Backward(hooks) {
		if !m.IsDeletedOnSuccess() {
			continue
		}
		if err := in.deleteHook(m); err != nil {
			return err
		}
	}
	return nil
}

func (in *installer) runHook(m *manifest.Manifest) error {
	if err := in.deleteHook(m); err != nil { // it may have run before the install too
		return err
	}
	stored, err := in.create(m)
	if stored == nil {
		return err
	}
	in.hooks[m] = stored
	if !install.RunsToCompletion(stored) {
		return nil
	}
	if err := in.aggregateRoles(); err != nil {
		return err
	}
	return in.awaitWithoutEffects(&awaited{manifest: m, uid: stored.GetUID()})
}

// awaitWithoutEffects is like await, but refuses a change of the external state if a Job may have made it. Unlike a
// companion, that Job would not make it again in a run.
func (in *installer) awaitWithoutEffects(all ...*awaited) error {
	before := in.run.state.External
	if err := in.await(all...); err != nil {
		return err
	}
	in.run.stubs.RecordChange()
	at := slices.IndexFunc(all, func(a *awaited) bool { return install.RunsToCompletion(a.manifest.Object) })
	if at < 0 || in.run.state.External == before {
		return nil
	}
	return protocol.InputErrorf("the dependency or a stub has changed while the bundle's %s ran, but starts each run afresh; "+
		"add it to `install.skip`, and make that change at the start, as with `postgres.setup`", all[at].manifest.Title())
}

// deleteHook waits until a hook and its Pods are gone.
func (in *installer) deleteHook(m *manifest.Manifest) error {
	s, stored := in.sandbox, in.hooks[m]
	if stored == nil {
		return nil
	}
	delete(in.hooks, m)
	if _, _, err := workload.Deletion(s.kinds, stored).Send(s.upstream.Admin); err != nil {
		return err
	}
	isGone, err := in.workUntil(func() bool { return len(deployment.WithDependents(s.snapshots.Objects(), stored.GetUID())) == 0 })
	if err == nil && !isGone {
		return protocol.InputErrorf("the hook %s cannot be deleted; add it to `install.skip`", m.Title())
	}
	return err
}

// fillSecrets stands in for an issuer of certificates. It creates the selected Secrets that Pods are waiting for,
// and returns their names.
func (in *installer) fillSecrets(selects func(types.NamespacedName) bool) (filled []types.NamespacedName, err error) {
	for _, name := range install.MissingSecrets(in.sandbox.snapshots.Objects()) {
		if !selects(name) {
			continue
		}
		secret, err := install.CertificateSecret(name, in.certificate())
		if err == nil {
			_, err = in.sandbox.initial.Create(manifest.Generated(secret))
		}
		if err != nil {
			return nil, protocol.InputErrorf("filling the Secret %s with a certificate: %v", name, err)
		}
		filled = append(filled, name)
	}
	return filled, nil
}

// hideInstalled hides the CRDs and all objects with containers, and makes the running Pods the companions.
func (in *installer) hideInstalled() error {
	s := in.sandbox
	if _, err := s.snapshots.Refresh(); err != nil {
		return err
	}
	objects := s.snapshots.Objects()
	hidden := slices.DeleteFunc(slices.Clone(objects), func(o *unstructured.Unstructured) bool { return o.GetKind() != "CustomResourceDefinition" })
	maps.Copy(in.customKinds, controllers.KindsOf(hidden))
	for _, hook := range in.hooks {
		if manifest.MakesPods(hook) {
			hidden = append(hidden, deployment.WithDependents(objects, hook.GetUID())...)
		}
	}
	for _, one := range in.workloads {
		family := deployment.WithDependents(objects, one.uid)
		hidden = append(hidden, slices.DeleteFunc(family, isWorkloadData)...)
		for _, pod := range one.podsIn(objects) {
			if install.RunsToCompletion(pod) {
				continue
			}
			s.companions.pods = append(s.companions.pods, pod)
			if one.isIndependent {
				s.companions.independent = append(s.companions.independent, pod)
			}
		}
	}
	s.backends = append(s.backends, s.companions.pods...)
	s.network.Router.Companions = s.companions.pods
	if err := s.snapshots.Hide(func(o *unstructured.Unstructured) bool { return slices.Contains(hidden, o) }); err != nil {
		return fmt.Errorf("hiding the bundle's Pods: %w", err)
	}
	return nil
}

// isWorkloadData reports whether an object that a workload owns may be the input of a Pod, and so must stay visible.
func isWorkloadData(o *unstructured.Unstructured) bool {
	return !manifest.MakesPods(o) && o.GetKind() != "ControllerRevision"
}

// failure explains the end of the install's run.
func (in *installer) failure() error {
	cause := context.Cause(in.run.ctx)
	if _, isEnding := cause.(ending); isEnding {
		return protocol.InputErrorf("the bundle was not installed within %v of real time; see `timeout`", in.run.timeout())
	}
	return cause
}
