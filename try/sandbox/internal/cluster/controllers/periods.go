package controllers

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// A Pod's periods begin at timestamps that are stored in it, so they continue after a snapshot.

// hasStarted reports whether the containers of a Pending Pod have had the time to start.
func hasStarted(w *state, pod *object) bool {
	// A Pod that names its node may lack the condition.
	scheduled := cmp.Or(text(conditionOf(pod, "PodScheduled"), "lastTransitionTime"), text(pod.metadata, "creationTimestamp"))
	return w.podHasWaited(scheduled, 0, w.podSeconds())
}

// passesProbes reports whether running containers have had the time to become ready. Those without a
// readiness or startup probe need none.
func passesProbes(w *state, pod *object) bool {
	hasProbe := func(container any) bool {
		return at(container, "readinessProbe") != nil || at(container, "startupProbe") != nil
	}
	containers := list(pod.spec, "containers")
	if slices.ContainsFunc(containers, func(one any) bool { return hasProbe(one) && mustRestart(w, pod, one) }) {
		return w.podHasWaited(w.now(), 0, w.podSeconds())
	}
	if !slices.ContainsFunc(containers, hasProbe) || isTrue(pod, "ContainersReady") {
		return true
	}
	return w.podHasWaited(cmp.Or(runningSince(pod), w.now()), 0, w.podSeconds())
}

// periodsOfWork lets one-off work outlast the start or the termination of another Pod.
const periodsOfWork = 3

// hasWorked reports whether the running containers of a one-off Pod have had the time to finish.
func hasWorked(w *state, pod *object) bool {
	return w.podHasWaited(cmp.Or(runningSince(pod), text(pod.metadata, "creationTimestamp")), 0, periodsOfWork*w.podSeconds())
}

// hasStopped reports whether the containers of a terminating Pod have exited, or have been killed at
// the end of the grace period. That end is the Pod's deletionTimestamp.
func hasStopped(w *state, pod *object) bool {
	if phase(pod) != "Running" && !isInitializing(pod) {
		return true
	}
	grace := number(0, pod.metadata, "deletionGracePeriodSeconds")
	return w.podHasWaited(text(pod.metadata, "deletionTimestamp"), -grace, min(grace, w.podSeconds()))
}

func (w *state) podSeconds() int { return int(w.options.PodPeriod / time.Second) }

// podHasWaited reports whether a period is over that begins at an offset from a timestamp.
func (w *state) podHasWaited(timestamp string, offsetSeconds, seconds int) bool {
	if seconds == 0 {
		return true
	}
	if _, err := time.Parse(time.RFC3339, timestamp); err != nil {
		w.err = fmt.Errorf("the start of a Pod's period: %w", err)
		return false
	}
	isOver := w.passed(timestamp, offsetSeconds+seconds)
	if !isOver && w.options.OnPodWait != nil {
		w.options.OnPodWait()
	}
	return isOver
}
