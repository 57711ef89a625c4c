package controllers

import (
	"slices"
	"time"
)

const jobTracking = "batch.kubernetes.io/job-tracking"

// pruneJob deletes a finished Job if Faults.PruneJobs is set.
func pruneJob(w *state, job *object) *Act {
	if !w.options.PruneJobs || job.deleting || !finished(job) {
		return nil
	}
	return w.remove(job, fields{"propagationPolicy": "Background"})
}

func finished(job *object) bool { return isTrue(job, "Complete") || isTrue(job, "Failed") }

// isManaged reports whether the Job controller still has work to do for a Job.
func isManaged(job *object) bool {
	by := text(job.spec, "managedBy")
	return !job.deleting && !finished(job) && (by == "" || by == "kubernetes.io/job-controller")
}

// runJob creates a Job's Pods, counts terminated ones and finishes the Job. To count each Pod
// exactly once, it records the UID in status.uncountedTerminatedPods, removes the Pod's tracking
// finalizer, and only then increments the counter. Older versions count the Pods that exist.
func runJob(w *state, o *object) *Act {
	if !isManaged(o) {
		return nil
	}
	j := newJob(w, o)
	for _, step := range []func() *Act{j.resume, j.decide, j.note} {
		if act := step(); act != nil {
			return act
		}
	}
	if act := j.managePods(); w.isDue(act) { // the other Pods are counted even if it is postponed
		return act
	}
	if act := j.release(); act != nil {
		return act
	}
	return j.count()
}

// releaseOrphan removes the tracking finalizer from a Pod whose Job is missing, terminating or
// finished.
func releaseOrphan(w *state, pod *object) *Act {
	if !contains(pod.finalizers(), jobTracking) {
		return nil
	}
	job := w.find(jobKind, pod.namespace, text(pod.controller, "name"))
	if job == nil || job.uid != text(pod.controller, "uid") || job.deleting || finished(job) {
		return w.removeFinalizer(pod, jobTracking)
	}
	return nil
}

// expire deletes a finished Job once ttlSecondsAfterFinished has elapsed.
func expire(w *state, job *object) *Act {
	if job.deleting || !finished(job) {
		return nil
	}
	ttl := number(-1, job.spec, "ttlSecondsAfterFinished")
	for _, condition := range list(job.status, "conditions") {
		kind := text(condition, "type")
		isFinal := kind == "Complete" || kind == "Failed"
		if ttl < 0 || !isFinal {
			continue
		}
		if w.passed(text(condition, "lastTransitionTime"), ttl) {
			return w.remove(job, fields{"propagationPolicy": "Foreground"})
		}
	}
	return nil
}

// passed reports whether the given number of seconds has elapsed since a timestamp.
func (w *state) passed(since string, seconds int) bool {
	begun, err := time.Parse(time.RFC3339, since)
	deadline := begun.Add(time.Duration(seconds) * time.Second)
	if w.options.Now.Before(deadline) && w.options.OnDeadline != nil {
		w.options.OnDeadline(deadline)
	}
	return err == nil && !w.options.Now.Before(deadline)
}

// job is an unfinished Job with its Pods.
type job struct {
	w                  *state
	o                  *object
	pods, active       []*object
	indexed            bool
	tracked            bool            // whether its Pods have the tracking finalizer
	uncounted          map[string]bool // UIDs in status.uncountedTerminatedPods
	succeeded, failed  int             // including uncounted Pods
	justDone, justLost []any           // UIDs of succeeded and failed Pods not yet recorded
	verdict            fields          // the condition that determines the Job's outcome, or nil
}

func newJob(w *state, o *object) *job {
	j := &job{w: w, o: o, pods: w.controlled(o, podKind), uncounted: map[string]bool{}, indexed: text(o.spec, "completionMode") == "Indexed"}
	j.active, j.tracked = active(j.pods), w.since(jobTrackingMinor)
	noted := part(o.status, "uncountedTerminatedPods")
	for _, uid := range append(append([]any{}, list(noted, "succeeded")...), list(noted, "failed")...) {
		j.uncounted[uid.(string)] = true
	}
	for _, pod := range j.pods {
		if !contains(pod.finalizers(), jobTracking) || j.uncounted[pod.uid] {
			continue
		}
		switch {
		case phase(pod) == "Succeeded":
			j.justDone = append(j.justDone, pod.uid)
		case phase(pod) == "Failed", pod.deleting && text(o.spec, "podReplacementPolicy") != "Failed":
			j.justLost = append(j.justLost, pod.uid)
		}
	}
	j.succeeded = number(0, o.status, "succeeded") + len(list(noted, "succeeded")) + len(j.justDone)
	j.failed = number(0, o.status, "failed") + len(list(noted, "failed")) + len(j.justLost)
	if !j.tracked {
		phases := map[string]int{}
		for _, pod := range j.pods {
			phases[phase(pod)]++
		}
		j.succeeded, j.failed = phases["Succeeded"], phases["Failed"]
	}
	if j.indexed {
		j.succeeded = len(j.doneIndexes())
	}
	for _, condition := range list(o.status, "conditions") {
		if kind := text(condition, "type"); kind == "SuccessCriteriaMet" || kind == "FailureTarget" {
			j.verdict = condition.(fields)
		}
	}
	return j
}

func (j *job) suspended() bool { return yes(j.o.spec, "suspend") }

// completions returns how many Pods must succeed. If spec.completions is unset, one success is
// enough and no further Pod starts.
func (j *job) completions() (wanted int, fixed bool) {
	if at(j.o.spec, "completions") == nil && at(j.o.spec, "parallelism") != nil {
		return 1, false
	}
	return number(1, j.o.spec, "completions"), true
}

// resume records the end of a suspension, which restarts activeDeadlineSeconds.
func (j *job) resume() *Act {
	if j.suspended() || !isTrue(j.o, "Suspended") {
		return nil
	}
	conditions := j.w.conditions(list(j.o.status, "conditions"), "Suspended", "False", "JobResumed", "Job resumed", "lastProbeTime")
	return j.w.patchStatus(j.o, fields{"conditions": conditions, "startTime": j.w.now()})
}

// decide determines whether the Job has failed or succeeded.
func (j *job) decide() *Act {
	if j.verdict != nil {
		return nil
	}
	limit := number(6, j.o.spec, "backoffLimit")
	restarts, begun := 0, text(j.o.status, "startTime")
	for _, pod := range j.active {
		for _, status := range list(pod.status, "containerStatuses") {
			restarts += number(0, status, "restartCount")
		}
	}
	deadline := number(-1, j.o.spec, "activeDeadlineSeconds")
	wanted, _ := j.completions()
	switch {
	case j.failed > limit, restarts > 0 && restarts >= limit:
		j.conclude("FailureTarget", "BackoffLimitExceeded", "Job has reached the specified backoff limit")
	case deadline >= 0 && !j.suspended() && begun != "" && j.w.passed(begun, deadline):
		j.conclude("FailureTarget", "DeadlineExceeded", "Job was active longer than specified deadline")
	case j.succeeded >= wanted && len(j.active) == 0:
		j.conclude("SuccessCriteriaMet", "CompletionsReached", "Reached expected number of succeeded pods")
	}
	return nil
}

func (j *job) conclude(kind, reason, message string) {
	j.verdict = fields{"type": kind, "reason": reason, "message": message}
}

// managePods creates missing Pods and deletes surplus ones. It deletes all active Pods of a
// suspended or finishing Job.
func (j *job) managePods() *Act {
	wanted := number(1, j.o.spec, "parallelism")
	if completions, fixed := j.completions(); fixed {
		wanted = max(0, min(wanted, completions-j.succeeded))
	} else if j.succeeded > 0 {
		wanted = len(j.active)
	}
	if j.suspended() || j.verdict != nil {
		wanted = 0
	}
	isReleased := func(pod *object) bool { return j.tracked && !contains(pod.finalizers(), jobTracking) }
	var surplus []*object
	for _, pod := range j.active {
		if isReleased(pod) { // below; its result would not be counted
			surplus = append(surplus, pod)
		}
	}
	if kept := slices.DeleteFunc(slices.Clone(j.active), isReleased); len(kept) > wanted {
		surplus = append(surplus, leastUseful(kept, len(kept)-wanted)...)
	}
	if len(surplus) > 0 {
		return j.w.firstDue(surplus, func(pod *object) *Act {
			if j.tracked && j.verdict == nil && !isReleased(pod) { // it must not count as failed
				return j.w.removeFinalizer(pod, jobTracking)
			}
			return j.w.remove(pod, nil)
		})
	}
	if text(j.o.spec, "podReplacementPolicy") == "Failed" {
		wanted -= j.going()
	}
	if len(j.active) < wanted && j.failed <= maxRetries {
		return j.startPod()
	}
	return nil
}

func (j *job) startPod() *Act {
	prefix := j.o.name + "-"
	pod := podFrom(j.o, "", part(j.o.spec, "template"))
	metadata, spec := part(pod, "metadata"), part(pod, "spec")
	labels := merged(part(metadata, "labels"), fields{
		"batch.kubernetes.io/job-name": j.o.name, "job-name": j.o.name, "batch.kubernetes.io/controller-uid": j.o.uid, "controller-uid": j.o.uid,
	})
	if j.indexed {
		prefix = j.giveIndex(metadata, spec, labels)
	}
	metadata["labels"] = labels
	metadata["name"] = j.w.freeName(podKind, j.o.namespace, prefix)
	metadata["generateName"] = prefix
	if j.tracked {
		metadata["finalizers"] = append(without(list(metadata, "finalizers"), jobTracking), jobTracking)
	}
	return j.w.createPod(pod)
}

// note records newly terminated Pods and the Job's pending outcome in its status.
func (j *job) note() *Act {
	// Older versions have no such condition, but the outcome may depend on Pods that are to be deleted.
	notesVerdict := j.verdict != nil && (j.w.since(jobVerdictMinor) || len(j.active) > 0)
	if len(j.justDone)+len(j.justLost) == 0 && (!notesVerdict || isTrue(j.o, text(j.verdict, "type"))) {
		return nil
	}
	noted := part(j.o.status, "uncountedTerminatedPods")
	status := fields{"uncountedTerminatedPods": fields{
		"succeeded": append(append([]any{}, list(noted, "succeeded")...), j.justDone...),
		"failed":    append(append([]any{}, list(noted, "failed")...), j.justLost...),
	}}
	if j.indexed {
		status["uncountedTerminatedPods"].(fields)["succeeded"] = []any{} // completedIndexes records them
		status["completedIndexes"] = indexText(j.doneIndexes())
		status["succeeded"] = j.succeeded
	}
	if notesVerdict {
		status["conditions"] = j.condition(text(j.verdict, "type"))
	}
	return j.w.patchStatus(j.o, merged(j.activity(), status))
}

func (j *job) condition(kind string) []any {
	now := list(j.o.status, "conditions")
	return j.w.conditions(now, kind, "True", text(j.verdict, "reason"), text(j.verdict, "message"), "lastProbeTime")
}

// release removes the tracking finalizer from recorded Pods.
func (j *job) release() *Act {
	return j.w.firstDue(j.pods, func(pod *object) *Act {
		if contains(pod.finalizers(), jobTracking) && (j.uncounted[pod.uid] || ended(pod)) {
			return j.w.removeFinalizer(pod, jobTracking)
		}
		return nil
	})
}

// count adds the recorded Pods to the counters, and finishes the Job once no Pod is active or
// terminating.
func (j *job) count() *Act {
	status := fields{}
	if len(j.uncounted) > 0 {
		status["uncountedTerminatedPods"] = fields{"succeeded": []any{}, "failed": []any{}}
		status["succeeded"], status["failed"] = j.succeeded, j.failed
	}
	if j.verdict != nil && len(j.active) == 0 && j.going() == 0 {
		if text(j.verdict, "type") == "SuccessCriteriaMet" {
			status["conditions"] = j.condition("Complete")
			status["completionTime"] = j.w.now()
		} else {
			status["conditions"] = j.condition("Failed")
		}
	}
	if len(status) == 0 {
		return nil
	}
	return j.w.patchStatus(j.o, merged(j.activity(), status))
}

// going returns the terminating Pods.
func (j *job) going() int {
	count := 0
	for _, pod := range j.pods {
		if pod.deleting && !ended(pod) {
			count++
		}
	}
	return count
}

// activity returns the status fields that count the current Pods.
func (j *job) activity() fields {
	status := fields{"active": len(j.active), "ready": countReady(j.active), "terminating": j.going()}
	if !j.tracked {
		status["succeeded"], status["failed"] = j.succeeded, j.failed
		if j.indexed {
			status["completedIndexes"] = indexText(j.doneIndexes())
		}
	}
	if at(j.o.status, "uncountedTerminatedPods") == nil {
		status["uncountedTerminatedPods"] = fields{}
	}
	if text(j.o.status, "startTime") == "" && !j.suspended() {
		status["startTime"] = j.w.now()
	}
	return status
}

// countJob updates the status of a Job that is running or suspended.
func countJob(w *state, o *object) *Act {
	if !isManaged(o) {
		return nil
	}
	j := newJob(w, o)
	status := j.activity()
	now := list(o.status, "conditions")
	if j.suspended() {
		status["conditions"] = w.conditions(now, "Suspended", "True", "JobSuspended", "Job suspended", "lastProbeTime")
	}
	return w.patchStatus(o, status)
}
