package cluster

import (
	"fmt"
	"hash/fnv"
	"strings"
)

// patience is how often something that fails is tried again. The real waits double up to some minutes, so that what comes
// after this many lies an hour ahead.
const patience = 12

func phase(pod *object) string { return text(pod.status, "phase") }

func ended(pod *object) bool { return phase(pod) == "Succeeded" || phase(pod) == "Failed" }

func ready(pod *object) bool { return phase(pod) == "Running" && isTrue(pod, "Ready") }

// runsForever tells whether a Pod's containers are started again however they end.
func runsForever(pod *object) bool {
	policy := text(pod.spec, "restartPolicy")
	return policy == "" || policy == "Always"
}

// losePod evicts a Pod that is ready and meant to stay, if that is asked for.
func losePod(w *world) *Act {
	if w.options.PodLost == nil {
		return nil
	}
	for _, pod := range w.kinds[podKind] {
		if !pod.deleting && runsForever(pod) && ready(pod) && w.options.PodLost(pod.stored) {
			return w.remove(pod, fields{})
		}
	}
	return nil
}

// runPod does what the kubelet does with a Pod on its node: it starts it, tells how it ends, and removes it once deleted.
func runPod(w *world) *Act {
	for _, pod := range w.kinds[podKind] {
		var act *Act
		switch {
		case pod.deleting:
			act = stopPod(w, pod)
		case ended(pod) || text(pod.spec, "nodeName") == "":
		case phase(pod) != "Running":
			if canStart(w, pod) {
				act = w.patchStatus(pod, startedStatus(w, pod))
			}
		case !runsForever(pod):
			act = endPod(w, pod)
		case ready(pod) != wellAndAdmitted(w, pod):
			act = w.patchStatus(pod, startedStatus(w, pod))
		}
		if act != nil {
			return act
		}
	}
	return nil
}

// stopPod removes a deleted Pod by a second deletion without grace. If finalizers keep it, others see before how it ended. A
// grace period of 0 says that this was done.
func stopPod(w *world, pod *object) *Act {
	if number(-1, pod.metadata, "deletionGracePeriodSeconds") == 0 {
		return nil
	}
	if len(pod.finalizers()) > 0 && phase(pod) == "Running" {
		return w.patchStatus(pod, endedStatus(w, pod, 143, "")) // SIGTERM
	}
	return w.remove(pod, fields{"gracePeriodSeconds": 0})
}

// endPod tells the end of a Pod that is meant to end. With the policy OnFailure its containers are run again until they succeed.
func endPod(w *world, pod *object) *Act {
	restarts := number(0, firstStatus(pod), "restartCount")
	if restarts >= patience {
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

func fails(w *world, pod *object) bool {
	return w.options.PodFails != nil && w.options.PodFails(pod.stored)
}

// fallback is the end of the log as termination message, for Pods that ask for it: at most 80 lines and 2048 bytes.
func fallback(pod *object, log string) string {
	containers := list(pod.spec, "containers")
	if len(containers) == 0 || text(containers[0], "terminationMessagePolicy") != "FallbackToLogsOnError" {
		return ""
	}
	lines := strings.SplitAfter(log, "\n")
	log = strings.Join(lines[max(0, len(lines)-80):], "")
	return log[max(0, len(log)-2048):]
}

// address is a Pod's, the same whenever it has the same name.
func address(pod *object) string {
	sum := fnv.New32a()
	fmt.Fprint(sum, pod.namespace, "/", pod.name)
	n := sum.Sum32()
	return fmt.Sprintf("10.%d.%d.%d", 128+n>>16&127, n>>8&255, n&255)
}
