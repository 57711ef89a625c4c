package controllers

import (
	"slices"
	"strconv"
	"strings"
)

// runStatefulSet creates Pods in order, each once its predecessor is ready. It then deletes surplus
// Pods and replaces outdated ones, both in reverse order. The Parallel policy skips the waits for
// creation and deletion, but not for replacement.
func runStatefulSet(w *state, set *object) *Act {
	if set.deleting {
		return nil
	}
	s, act := newStateful(w, set)
	if act != nil {
		return act
	}
	if s.update == nil {
		return nil // the namespace is terminating
	}
	for _, step := range []func() (*Act, bool){s.fill, s.shrink, s.replace} {
		act, goOn := step()
		if act != nil {
			return act
		}
		if !goOn {
			break
		}
	}
	return forgetRevisions(w, set, s.current, s.update)
}

// stateful is a StatefulSet with its Pods by ordinal.
type stateful struct {
	w               *state
	set             *object
	first, last     int
	pods            map[int]*object
	condemned       []*object // Pods outside the ordinal range, in deletion order
	inOrder         bool
	current, update *object // the revisions before and after a template change
}

func newStateful(w *state, set *object) (*stateful, *Act) {
	s := &stateful{w: w, set: set, pods: map[int]*object{}, inOrder: text(set.spec, "podManagementPolicy") != "Parallel"}
	s.first = number(0, set.spec, "ordinals", "start")
	s.last = s.first + number(1, set.spec, "replicas") - 1
	for _, pod := range w.controlled(set, podKind) {
		if n := ordinal(set, pod); n >= s.first && n <= s.last {
			s.pods[n] = pod
		} else if n >= 0 {
			s.condemned = append(s.condemned, pod)
		}
	}
	slices.SortFunc(s.condemned, func(a, b *object) int { return ordinal(set, b) - ordinal(set, a) })
	var act *Act
	s.update, act = keepRevision(w, set)
	s.current = w.find(revisionKind, set.namespace, text(set.status, "currentRevision"))
	if s.current == nil {
		s.current = s.update
	}
	return s, act
}

// ordinal returns a Pod's index in its StatefulSet, or -1 if its name does not match.
func ordinal(set, pod *object) int {
	digits, found := strings.CutPrefix(pod.name, set.name+"-")
	n, err := strconv.Atoi(digits)
	if !found || err != nil || strconv.Itoa(n) != digits {
		return -1
	}
	return n
}

func (s *stateful) fill() (act *Act, goOn bool) {
	for n := s.first; n <= s.last; n++ {
		pod := s.pods[n]
		switch {
		case pod == nil:
			act = s.create(n)
		case ended(pod) && !pod.deleting: // recreated regardless of its exit code
			act = s.w.remove(pod, nil)
		case pod.deleting:
		case !ready(pod):
			act = s.createClaims(n) // recreate manually deleted claims
		default:
			act = s.ownClaims(n, pod)
		}
		if act != nil {
			return act, false
		}
		if s.inOrder && (pod == nil || !s.available(pod)) {
			return nil, false
		}
	}
	return nil, true
}

func (s *stateful) shrink() (act *Act, goOn bool) {
	for _, pod := range s.condemned {
		if act := s.ownClaims(ordinal(s.set, pod), pod); act != nil {
			return act, false
		}
	}
	for i, pod := range s.condemned {
		// With OrderedReady, an unready Pod is deleted only if all surplus Pods with lower ordinals
		// are available.
		held := s.inOrder && !ready(pod) && slices.ContainsFunc(s.condemned[i+1:], func(o *object) bool { return !s.available(o) })
		if !pod.deleting && !held {
			return s.w.remove(pod, nil), false
		}
		if s.inOrder {
			return nil, false
		}
	}
	return nil, true
}

func (s *stateful) replace() (act *Act, goOn bool) {
	if text(s.set.spec, "updateStrategy", "type") == "OnDelete" {
		return nil, true
	}
	for n := s.last; n >= s.partition(); n-- {
		pod := s.pods[n]
		if pod == nil || pod.deleting {
			return nil, false
		}
		if text(pod.labels(), "controller-revision-hash") != s.update.name {
			return s.w.remove(pod, nil), false
		}
		if !s.available(pod) {
			return nil, false
		}
	}
	return nil, true
}

// partition returns the lowest ordinal that a rolling update replaces. The field counts from the first ordinal.
func (s *stateful) partition() int {
	return s.first + number(0, s.set.spec, "updateStrategy", "rollingUpdate", "partition")
}

func (s *stateful) available(pod *object) bool { return !pod.deleting && s.w.isAvailable(s.set, pod) }

// create creates the claims for an ordinal, and then its Pod.
func (s *stateful) create(n int) *Act {
	name := s.podName(n)
	if s.w.find(podKind, s.set.namespace, name) != nil {
		return nil // the name is taken by an unrelated Pod
	}
	for _, template := range s.claimTemplates() {
		if claim := s.w.find(claimKind, s.set.namespace, s.claimName(template, n)); claim != nil && claim.deleting {
			return nil
		}
	}
	if act := s.createClaims(n); act != nil {
		return act
	}
	revision := s.update
	if n < s.partition() && text(s.set.spec, "updateStrategy", "type") != "OnDelete" {
		revision = s.current
	}
	pod := podFrom(s.set, name, templateOf(revision))
	metadata, spec := part(pod, "metadata"), part(pod, "spec")
	metadata["generateName"] = s.set.name + "-"
	metadata["labels"] = merged(part(metadata, "labels"), fields{
		"statefulset.kubernetes.io/pod-name": name, "apps.kubernetes.io/pod-index": strconv.Itoa(n), "controller-revision-hash": revision.name,
	})
	spec["hostname"], spec["subdomain"] = name, text(s.set.spec, "serviceName")
	spec["volumes"] = s.volumes(n, list(spec, "volumes"))
	return s.w.createPod(pod)
}

func (s *stateful) podName(n int) string { return s.set.name + "-" + strconv.Itoa(n) }

func (s *stateful) claimTemplates() []any { return list(s.set.spec, "volumeClaimTemplates") }

func (s *stateful) claimName(template any, n int) string {
	return text(template, "metadata", "name") + "-" + s.podName(n)
}

// volumes returns the template's volumes plus the claims, which replace volumes of the same name.
func (s *stateful) volumes(n int, others []any) []any {
	result, named := []any{}, map[string]bool{}
	for _, template := range s.claimTemplates() {
		name := text(template, "metadata", "name")
		named[name] = true
		result = append(result, fields{"name": name, "persistentVolumeClaim": fields{"claimName": s.claimName(template, n)}})
	}
	for _, volume := range others {
		if !named[text(volume, "name")] {
			result = append(result, volume)
		}
	}
	return result
}

// createClaims creates a Pod's missing claims from their templates, including owner references, and
// adds the StatefulSet's selector labels.
func (s *stateful) createClaims(n int) *Act {
	for _, template := range s.claimTemplates() {
		name := s.claimName(template, n)
		if s.w.find(claimKind, s.set.namespace, name) != nil {
			continue
		}
		labels := merged(part(template, "metadata", "labels"), part(s.set.spec, "selector", "matchLabels"))
		metadata := merged(part(template, "metadata"), fields{"name": name, "namespace": s.set.namespace, "labels": labels})
		return s.w.create(claimKind, fields{"metadata": metadata, "spec": part(template, "spec")})
	}
	return nil
}

// ownClaims sets the claims' owners according to persistentVolumeClaimRetentionPolicy. It skips
// claims that have another controller.
func (s *stateful) ownClaims(n int, pod *object) *Act {
	policy := part(s.set.spec, "persistentVolumeClaimRetentionPolicy")
	whenDeleted := text(policy, "whenDeleted") == "Delete"
	whenScaled := text(policy, "whenScaled") == "Delete"
	for _, template := range s.claimTemplates() {
		claim := s.w.find(claimKind, s.set.namespace, s.claimName(template, n))
		if claim == nil || claim.deleting {
			continue
		}
		owners, others := []any{}, false
		for _, owner := range claim.owners() {
			if uid := text(owner, "uid"); uid != s.set.uid && uid != pod.uid {
				owners, others = append(owners, owner), others || yes(owner, "controller")
			}
		}
		scaledAway := n < s.first || n > s.last
		switch {
		case others && (whenDeleted || whenScaled):
		case scaledAway && whenScaled:
			owners = append(owners, reference(pod))
		case whenDeleted && !(scaledAway && whenScaled):
			owners = append(owners, reference(s.set))
		}
		if act := s.w.patch(claim, fields{"metadata": fields{"ownerReferences": owners}}); act != nil {
			return act
		}
	}
	return nil
}

func countStatefulSet(w *state, set *object) *Act {
	s, _ := newStateful(w, set)
	if s.update == nil {
		return nil
	}
	return w.patchStatus(set, s.status())
}

func (s *stateful) status() fields {
	replicas, running, current, updated := 0, 0, 0, 0
	for _, pod := range s.w.controlled(s.set, podKind) {
		replicas++
		if ready(pod) {
			running++
		}
		revision := text(pod.labels(), "controller-revision-hash")
		if revision == s.current.name && !pod.deleting {
			current++
		}
		if revision == s.update.name && !pod.deleting {
			updated++
		}
	}
	revision, wanted := s.current.name, s.last-s.first+1
	if text(s.set.spec, "updateStrategy", "type") != "OnDelete" && updated == wanted && running == wanted && replicas == wanted {
		revision, current = s.update.name, updated // the update is complete
	}
	return fields{
		"replicas": replicas, "readyReplicas": running, "availableReplicas": s.w.countAvailable(s.set), "currentReplicas": current, "updatedReplicas": updated,
		"currentRevision": revision, "updateRevision": s.update.name, "observedGeneration": s.set.generation(), "collisionCount": 0,
	}
}
