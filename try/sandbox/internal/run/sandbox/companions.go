package sandbox

import (
	"fmt"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/protocol"
)

// companions are the Pods that the bundle runs beside the controller. Each new World starts them again.
// See docs/internals/try.md#the-install.
type companions struct {
	pods []*unstructured.Unstructured
	// independent has those that became ready without the controller, which may need them at once.
	independent []*unstructured.Unstructured
	locks       map[election.Key]bool // the Leases that they wrote during the install
}

// startCompanions precedes the controller in a new World. The run does not record their start.
func (r *run) startCompanions() error {
	s := r.sandbox
	if len(s.companions.pods) == 0 {
		return nil
	}
	for _, pod := range s.companions.pods {
		if err := s.kubelet.StartCompanion(pod); err != nil {
			return err
		}
	}
	if err := r.awaitCompanions(s.companions.independent); err != nil {
		return err
	}
	_, err := s.snapshots.Refresh()
	return err
}

// awaitCompanions lets time pass until the Pods are ready.
func (r *run) awaitCompanions(pods []*unstructured.Unstructured) error {
	s := r.sandbox
	if len(pods) == 0 {
		return nil
	}
	isUnready := func(pod *unstructured.Unstructured) bool {
		report := s.kubelet.Report(pod.GetUID())
		return report == nil || !report.IsReady
	}
	for end := r.Now().Add(installLimit); r.Now().Before(end) && s.world.Err() == nil; {
		s.kubelet.Sync() // a Pod may wait for a file that another one provides
		if s.world.Await(time.Second, func() bool { return !slices.ContainsFunc(pods, isUnready) }) {
			return nil
		}
		if _, err := s.snapshots.Refresh(); err != nil {
			return err
		}
	}
	at := slices.IndexFunc(pods, isUnready)
	if err := s.world.Err(); err != nil || at < 0 {
		return err
	}
	problem := fmt.Sprintf("the bundle's Pod %s/%s is not ready after a restart", pods[at].GetNamespace(), pods[at].GetName())
	if obstacle := s.kubelet.Obstacle(pods[at].GetUID()); obstacle != nil {
		problem += ": " + obstacle.Message
	}
	return protocol.InputErrorf("%s", problem)
}

// observeCompanions notes those whose containers fail. Their stored status does not show that.
func (r *run) observeCompanions() error {
	for _, stored := range r.sandbox.companions.pods {
		report := r.sandbox.kubelet.Report(stored.GetUID())
		if report == nil {
			continue
		}
		status, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&core.PodStatus{
			Phase: report.Phase, InitContainerStatuses: report.InitContainers, ContainerStatuses: report.Containers,
		})
		if err != nil {
			return fmt.Errorf("the status of the Pod %s: %w", stored.GetName(), err)
		}
		pod := stored.DeepCopy()
		pod.Object["status"] = status
		r.observePod(pod)
	}
	return nil
}

// PassesOver implements proxy.Host. A companion's Lease changes all the time, as the controller's own lock does.
func (r *run) PassesOver(groupKind, namespace, name string) bool {
	s, key := r.sandbox, election.Key{GroupKind: groupKind, Namespace: namespace, Name: name}
	if r.options.isInstall && groupKind == "coordination.k8s.io/Lease" {
		s.companions.locks[key] = true
	}
	if !s.companions.locks[key] {
		return false
	}
	if _, err := s.snapshots.Refresh(); r.check(err) {
		r.journal.Skip(s.snapshots.ByKey())
	}
	return true
}
