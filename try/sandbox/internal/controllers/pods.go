package controllers

import (
	"fmt"
	"hash/fnv"
	"strings"
)

// maxRetries bounds retries after a failure. With real exponential backoff, later attempts would be
// about an hour away.
const maxRetries = 12

func phase(pod *object) string { return text(pod.status, "phase") }

func ended(pod *object) bool { return phase(pod) == "Succeeded" || phase(pod) == "Failed" }

func ready(pod *object) bool { return phase(pod) == "Running" && isTrue(pod, "Ready") }

// runsForever reports whether a Pod's containers restart regardless of their exit code.
func runsForever(pod *object) bool {
	policy := text(pod.spec, "restartPolicy")
	return policy == "" || policy == "Always"
}

// evictPod evicts a ready, long-running Pod that Options.PodEvicted selects.
func evictPod(w *state) *Act {
	if w.options.PodEvicted == nil {
		return nil
	}
	for _, pod := range w.kinds[podKind] {
		if !pod.deleting && runsForever(pod) && ready(pod) && w.options.PodEvicted(pod.stored) {
			return w.remove(pod, fields{})
		}
	}
	return nil
}

// runPod acts as the kubelet: it starts Pods, reports their termination and removes deleted ones.
func runPod(w *state) *Act {
	for _, pod := range w.kinds[podKind] {
		var act *Act
		switch {
		case pod.deleting:
			act = stopPod(w, pod)
		case ended(pod) || text(pod.spec, "nodeName") == "":
		case phase(pod) != "Running":
			if missingInput(w, pod) == "" && hasStarted(w, pod) {
				act = w.patchStatus(pod, startedStatus(w, pod))
			}
		case !runsForever(pod):
			act = endPod(w, pod)
		case ready(pod) != shouldBeReady(w, pod), isTrue(pod, "ContainersReady") != containersAreReady(w, pod):
			act = w.patchStatus(pod, startedStatus(w, pod))
		}
		if act != nil {
			return act
		}
	}
	return nil
}

// stopPod removes a terminating Pod by deleting it again with a grace period of 0, which also marks
// it as stopped. Until then its status stays as it is, so it may still be Ready. If the Pod has
// finalizers, its terminal status is written first.
func stopPod(w *state, pod *object) *Act {
	if number(-1, pod.metadata, "deletionGracePeriodSeconds") == 0 || !hasStopped(w, pod) {
		return nil
	}
	if len(pod.finalizers()) > 0 && phase(pod) == "Running" {
		return w.patchStatus(pod, endedStatus(w, pod, 143, "")) // SIGTERM
	}
	return w.remove(pod, fields{"gracePeriodSeconds": 0})
}

// endPod reports a Pod's termination. With restartPolicy OnFailure, failed containers restart.
func endPod(w *state, pod *object) *Act {
	restarts := number(0, firstStatus(pod), "restartCount")
	if restarts >= maxRetries || w.options.PodsKeepRunning {
		return nil
	}
	log, code, message := "", 0, ""
	if w.options.PodEnd != nil {
		log, code, message = w.options.PodEnd(pod.stored)
	}
	if fails(w, pod) {
		code = max(code, 1)
	}
	if code != 0 && message == "" {
		message = fallback(pod, log)
	}
	if code == 0 || text(pod.spec, "restartPolicy") == "Never" {
		return w.patchStatus(pod, endedStatus(w, pod, code, message))
	}
	return w.patchStatus(pod, restartedStatus(w, pod, code, message, restarts+1))
}

func fails(w *state, pod *object) bool {
	return w.options.PodFails != nil && w.options.PodFails(pod.stored)
}

// fallback returns the log tail for FallbackToLogsOnError: at most 80 lines and 2048 bytes.
func fallback(pod *object, log string) string {
	containers := list(pod.spec, "containers")
	if len(containers) == 0 || text(containers[0], "terminationMessagePolicy") != "FallbackToLogsOnError" {
		return ""
	}
	lines := strings.SplitAfter(log, "\n")
	log = strings.Join(lines[max(0, len(lines)-80):], "")
	return log[max(0, len(log)-2048):]
}

// address returns a Pod's IP address, derived from its name.
func address(pod *object) string {
	sum := fnv.New32a()
	fmt.Fprint(sum, pod.namespace, "/", pod.name)
	n := sum.Sum32()
	return fmt.Sprintf("10.%d.%d.%d", 128+n>>16&127, n>>8&255, n&255)
}
