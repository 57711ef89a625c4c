package kubelet

import (
	"cmp"
	"slices"

	"stopgap.dev/sandbox/internal/observe/health"
)

// Failure returns the container that has ended the replica by itself, also after Kill. It returns nil if there is
// none, or if the process stands for no Pod of the bundle.
func (r *Replica) Failure() *health.Failure {
	ended := r.ended
	if !r.isKilled {
		ended = cmp.Or(ended, r.firstEnded())
	}
	if ended == nil || ended.container.pod.spec.Name == "" {
		return nil
	}
	c := ended.container
	return &health.Failure{
		Namespace: c.pod.spec.Namespace, Pod: c.pod.spec.Name, Container: c.spec.Name, IsInit: c.isInit(),
		ExitCode: ended.process.ExitCode(), Log: ended.log,
	}
}

// firstEnded returns the first container that has exited without having been asked to, or nil.
func (r *Replica) firstEnded() *instance {
	if i := slices.IndexFunc(r.started, (*instance).endsReplica); i >= 0 && !r.isTerminating {
		return r.started[i]
	}
	return nil
}
