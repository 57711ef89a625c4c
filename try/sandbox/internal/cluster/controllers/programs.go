package controllers

import (
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
)

// A Pod's containers are either simulated, or programs that the package kubelet runs. For those, the rules
// here decide when they start, and write the status that it reports.

// RunVerb is that of an Act that is no request: the caller must start the programs of its Pod.
const RunVerb = "run"

// Runtime says what stands for a Pod's containers.
type Runtime int

const (
	// Simulated containers do nothing.
	Simulated Runtime = iota
	// Stub is one program for all containers. The Pod is Running before it starts, so the snapshot after
	// that write needs no process.
	Stub
	// Images means that at least one container runs from its image.
	Images
)

// Programs knows the Pods whose containers are programs.
type Programs interface {
	// RuntimeOf says what would run for a Pod that has no Report.
	RuntimeOf(pod *unstructured.Unstructured) Runtime
	// Report returns nil unless the Pod's programs have been started.
	Report(pod types.UID) *Report
}

// Report is the state of a Pod's programs.
type Report struct {
	Phase                      core.PodPhase
	Address                    string
	InitContainers, Containers []core.ContainerStatus
	IsInitialized, IsReady     bool // IsReady is the condition ContainersReady
	HasStopped                 bool // no container runs or will run
}

// Pod returns the stored Pod of an Act with RunVerb, and the address that it has or is to get.
func (a *Act) Pod() (*unstructured.Unstructured, string) { return a.target.stored, address(a.target) }

func (w *state) runtimeOf(pod *object) Runtime {
	if keepsCrashing := runsForever(pod) && fails(w, pod); keepsCrashing || w.options.Programs == nil {
		return Simulated
	}
	programs := w.options.Programs.RuntimeOf(pod.stored)
	if programs == Stub && w.keepsRunning(pod) {
		return Simulated
	}
	return programs
}

func (w *state) reportOf(pod *object) *Report {
	if w.options.Programs == nil {
		return nil
	}
	return w.options.Programs.Report(types.UID(pod.uid))
}

// startPrograms is for a Pod that may start now. One that is to fail runs nothing.
func startPrograms(w *state, pod *object) *Act {
	if !w.options.StartsPrograms {
		return nil
	}
	if !fails(w, pod) {
		return w.on(pod, RunVerb)
	}
	if phase(pod) == "Running" {
		return failPod(w, pod)
	}
	return w.patchStatus(pod, merged(startedStatus(w, pod), endedStatus(w, pod, 1)))
}

// reportPrograms stores a report. As in stopPod, a Pod without finalizers is removed without a last one.
func reportPrograms(w *state, pod *object, report *Report) *Act {
	var removal *Act
	if pod.deleting && report.HasStopped && number(-1, pod.metadata, "deletionGracePeriodSeconds") != 0 {
		removal = w.remove(pod, fields{"gracePeriodSeconds": 0})
	}
	if removal != nil && len(pod.finalizers()) == 0 {
		return removal
	}
	return first(w.patchStatus(pod, reportedStatus(w, pod, report)), removal)
}

func reportedStatus(w *state, pod *object, report *Report) fields {
	conditions := w.conditions(list(pod.status, "conditions"), "PodReadyToStartContainers", "True", "", "")
	if report.IsInitialized {
		conditions = w.conditions(conditions, "Initialized", "True", "", "")
	} else {
		conditions = w.conditions(conditions, "Initialized", "False", "ContainersNotInitialized", "containers with incomplete status")
	}
	conditions = w.conditions(conditions, "PodScheduled", "True", "", "")
	if report.HasStopped {
		conditions = endedConditions(w, conditions, report.Phase == core.PodSucceeded)
	} else {
		conditions = readiness(w, conditions, report.IsReady && !w.failsProbe(pod), admitted(pod))
	}
	statuses := slices.Clone(report.Containers)
	for i := range statuses {
		statuses[i].Ready = statuses[i].Ready && !w.failsProbe(pod)
	}
	return merged(placement(w, pod, report.Address), fields{
		"phase": string(report.Phase), "conditions": conditions,
		"initContainerStatuses": programStatuses(w, pod, "initContainers", w.statusList(report.InitContainers)),
		"containerStatuses":     programStatuses(w, pod, "containers", w.statusList(statuses)),
	})
}

func (w *state) statusList(statuses []core.ContainerStatus) []any {
	all := []any{}
	for i := range statuses {
		converted, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&statuses[i])
		if err != nil {
			w.err = fmt.Errorf("the status of the container %s: %w", statuses[i].Name, err)
		}
		all = append(all, converted)
	}
	return all
}
