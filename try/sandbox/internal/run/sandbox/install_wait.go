package sandbox

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/node/deployment"
	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/observe/health"
	"stopgap.dev/sandbox/internal/observe/journal"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/install"
	"stopgap.dev/sandbox/internal/run/manifest"
	"stopgap.dev/sandbox/internal/run/workload"
)

// These methods let the time of an install pass. While it is stuck, they give it more and more help.

const (
	// installLimit is the virtual time that each step of an install may take.
	installLimit = 10 * time.Minute
	// quietPeriod is the time without a change after which the bundle's programs are done or stuck. It exceeds
	// the period of a simulated Pod, and the usual wait for a leader's lock.
	quietPeriod = 20 * time.Second
)

// controllerState follows the controller, which runs only if the install needs it.
type controllerState struct {
	phase      controllerPhase
	wasBlocked bool            // one of its writes got no response
	found      journal.Objects // at its start
}

type controllerPhase int

const (
	absent  controllerPhase = iota
	created                 // its Deployments exist
	adopted                 // their Pods are hidden
	started
)

// awaited is a hook or another workload of the bundle.
type awaited struct {
	manifest      *manifest.Manifest
	uid           types.UID
	progress      install.Progress
	isIndependent bool // it was done before the controller started
	stuck         health.StuckPods
	obstacle      string // the last one that is no stuck Pod, such as a probe that fails
}

func (a *awaited) podsIn(objects []*unstructured.Unstructured) []*unstructured.Unstructured {
	return slices.DeleteFunc(deployment.WithDependents(objects, a.uid), func(o *unstructured.Unstructured) bool { return !controllers.IsPod(o) })
}

// await returns an input error unless all the workloads get done.
func (in *installer) await(all ...*awaited) error {
	is := func(progress install.Progress) func(*awaited) bool {
		return func(a *awaited) bool { return a.progress == progress }
	}
	_, err := in.workUntil(func() bool {
		for _, one := range all {
			in.follow(one)
		}
		return slices.ContainsFunc(all, is(install.Failed)) || !slices.ContainsFunc(all, is(install.Waiting))
	})
	if at := slices.IndexFunc(all, is(install.Failed)); at >= 0 {
		return in.notInstalled(all[at], "has failed")
	}
	if err != nil {
		return err
	}
	if at := slices.IndexFunc(all, is(install.Waiting)); at >= 0 {
		return in.notInstalled(all[at], fmt.Sprintf("is not ready after %d minutes", installLimit/time.Minute))
	}
	for _, one := range all {
		line := fmt.Sprintf("[install] %s has run under the ServiceAccount %s", one.manifest.Title(), install.AccountOf(one.manifest.Object))
		in.sandbox.installLog = append(in.sandbox.installLog, line)
	}
	return nil
}

// follow updates the progress of a workload. A Job may be deleted as soon as it has ended.
func (in *installer) follow(a *awaited) {
	s := in.sandbox
	objects := s.snapshots.Objects()
	at := slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetUID() == a.uid })
	if at < 0 {
		return
	}
	a.progress = install.ProgressOf(objects[at])
	if in.controller.phase < started {
		a.isIndependent = a.progress == install.Done
	}
	if a.progress == install.Done {
		return
	}
	stored := controllers.Obstacles(objects)
	for _, o := range deployment.WithDependents(objects, a.uid) {
		a.stuck.Observe(o, objects, s.kubelet.Log)
		if obstacle := cmp.Or(s.kubelet.Obstacle(o.GetUID()), stored[o.GetUID()]).GetMessage(); obstacle != "" {
			a.obstacle = fmt.Sprintf("%s/%s/%s: %s", o.GetKind(), o.GetNamespace(), o.GetName(), obstacle)
		}
	}
}

// cause returns "" if none is known.
func (in *installer) cause(a *awaited) string {
	if stuck := a.stuck.Sorted(); len(stuck) > 0 && stuck[0].LastLine != "" {
		return fmt.Sprintf("%s %s; its last line: %s", stuck[0].Name, stuck[0].Cause, stuck[0].LastLine)
	} else if len(stuck) > 0 {
		return stuck[0].Name + " " + stuck[0].Cause
	}
	if blocked := in.run.errors.BlockedWrites(); a.obstacle == "" && len(blocked) > 0 {
		return blocked[0].Message
	}
	return a.obstacle
}

func (in *installer) notInstalled(a *awaited, outcome string) error {
	message := fmt.Sprintf("the bundle's %s %s", a.manifest.Title(), outcome)
	if cause := in.cause(a); cause != "" {
		message += "\n  " + cause
	}
	if replicas := in.run.replicas.All(); len(replicas) > 0 && replicas[0].Process.Exited() {
		message += fmt.Sprintf("\n  the controller has exited with code %d: %s", replicas[0].Process.ExitCode(), replicas[0].Output.LastLine())
	}
	for _, name := range install.ImagesWithoutCommand(a.manifest.Object) {
		if from := image.Match(in.request.Images, name); from != nil && len(from.Entrypoint)+len(from.Arguments) == 0 {
			message += "\n  its container has no `command`, so the image " + from.Name + " may need an `entrypoint`"
		}
	}
	for _, note := range in.sandbox.installNotes {
		message += "\n  " + note
	}
	return protocol.InputErrorf("%s\n  to install without it, add %s to `install.skip`", message, a.manifest.Title())
}

// workUntil runs the cluster until done holds, or for installLimit. It helps whenever the cluster is quiet.
func (in *installer) workUntil(done func() bool) (isDone bool, err error) {
	for end := in.run.Now().Add(installLimit); in.run.Now().Before(end); {
		if _, err := in.sandbox.snapshots.Refresh(); err != nil {
			return false, err
		}
		if done() {
			return true, nil
		}
		if in.isQuiet() {
			in.lastStep = in.run.Now()
			err = in.help()
		}
		if err = cmp.Or(err, in.work()); err != nil {
			return false, err
		}
	}
	return false, nil
}

// awaitQuiet lets the programs finish what they have begun, such as injecting a certificate. They need not end.
func (in *installer) awaitQuiet() error {
	for end := in.run.Now().Add(6 * quietPeriod); !in.isQuiet() && in.run.Now().Before(end); {
		if err := in.work(); err != nil {
			return err
		}
	}
	return nil
}

func (in *installer) isQuiet() bool {
	since := in.run.Now().Add(-quietPeriod)
	return in.lastStep.Before(since) && in.run.tracker.LastChange(in.run.Now()).Before(since)
}

// work takes one action in the idle system, or else lets a second pass. A controller that keeps exiting is left to
// the reference run, which explains that better.
func (in *installer) work() error {
	r := in.run
	if !r.settle() {
		return in.failure()
	}
	if _, err := r.replicas.Supervise(); err != nil {
		return err
	}
	if !r.stubs.Supervise() && !r.fireShortTimer() && !r.builtIn.Step() {
		r.journal.Idle()
		r.advance(time.Second)
	}
	return nil
}

// help takes the mildest measure that is left. Thus a Secret gets a certificate only if no program provides it.
func (in *installer) help() error {
	s, c := in.sandbox, &in.controller
	mayStart := c.phase == created || c.phase == adopted
	if mayStart && !s.pods.ArePending(s.snapshots.Objects()) {
		return in.startController()
	}
	if c.wasBlocked && len(install.MissingSecrets(s.snapshots.Objects())) > 0 { // it may be about to create them
		return errNeedsWrites
	}
	if hasFilled, err := in.fillUnprovided(); hasFilled || err != nil || !mayStart {
		return err
	}
	return in.startController()
}

func (in *installer) fillUnprovided() (hasFilled bool, err error) {
	filled, err := in.fillSecrets(func(types.NamespacedName) bool { return true })
	for _, name := range filled {
		in.sandbox.installNotes = append(in.sandbox.installNotes, fmt.Sprintf("nothing provides the Secret %s, so it gets a certificate", name))
	}
	return len(filled) > 0, err
}

// adoptController hides the controller's Pods, unless they are hidden.
func (in *installer) adoptController() error {
	if in.controller.phase >= adopted {
		return nil
	}
	in.controller.phase = adopted
	if err := cmp.Or(in.converge(), in.hideOwnPods(), in.chooseAccount()); err != nil {
		return err
	}
	in.run.journal.Skip(in.sandbox.snapshots.ByKey())
	return nil
}

func (in *installer) startController() error {
	if err := in.adoptController(); err != nil || in.controller.phase > adopted || len(in.run.request.Command) == 0 {
		return err
	}
	in.controller.phase, in.controller.found, in.lastStep = started, in.sandbox.snapshots.ByKey(), in.run.Now()
	return in.run.replicas.Add()
}

// stopController also deletes the leader's locks that it has created, for which each run would have to wait.
func (in *installer) stopController() error {
	s := in.sandbox
	if err := in.adoptController(); err != nil || in.controller.phase == adopted {
		return err
	}
	in.run.replicas.All()[0].Process.Kill()
	objects := s.snapshots.ByKey()
	for _, key := range in.run.journal.LockKeys() {
		if in.controller.found[key] != nil || objects[key] == nil {
			continue
		}
		if _, _, err := workload.Deletion(s.kinds, objects[key]).Send(s.upstream.Admin); err != nil {
			return err
		}
	}
	return nil
}

// permits implements runOptions.onlyWrites. The first run must make the controller's writes, where faults can hit them.
func (in *installer) permits(resource, namespace, name string) bool {
	isPermitted := in.permitsWrites || in.sandbox.bootstrap.InstallsCertificate(resource, namespace, name)
	in.controller.wasBlocked = in.controller.wasBlocked || !isPermitted
	return isPermitted
}
