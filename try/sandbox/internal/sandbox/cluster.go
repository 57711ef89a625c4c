package sandbox

import (
	"cmp"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/protocol"
)

// cluster configures the built-in controllers, which act while the controller under test is idle.
type cluster struct {
	options   controllers.Options
	pod       string            // the pod-stub command
	logs      map[string]string // Pod logs produced by the current action, by UID
	failed    map[string]int
	faults    []string // the requested cluster faults
	injecting string   // the cluster fault that the current action injects, if any

	isDowntime  bool     // whether the controller's restart is being delayed
	environment []string // of the Pod stub
	shell       func(string, lockstep.Program) ([]byte, int, error)
	failure     error // why the Pod stub could not be run in the current action
	objects     func() []*unstructured.Unstructured
}

// mayRetry counts a failed action and allows up to three retries.
func (s *cluster) mayRetry(act *controllers.Act) bool {
	what := fmt.Sprint(act.Actor, ": ", act.Verb, " ", act.Kind, " ", act.Namespace, "/", act.Name, " ", act.Subresource)
	s.failed[what]++
	return s.failed[what] <= 3
}

// nextAct returns the built-in controllers' next action and adds any new Pod logs to state.
func (s *sandbox) nextAct(state *protocol.Snapshot) (*controllers.Act, error) {
	s.cluster.options.Now = s.world.Now()
	s.cluster.logs, s.cluster.injecting, s.cluster.failure = map[string]string{}, "", nil
	act, err := controllers.Next(s.snapshots.Objects(), s.cluster.with(state.ClusterFaults))
	for uid, log := range s.cluster.logs {
		digest, err := s.snapshots.SaveBlob([]byte(log))
		if err != nil {
			return nil, err
		}
		state.Logs[uid] = digest
	}
	return act, cmp.Or(err, s.cluster.failure)
}

func (s *sandbox) perform(act *controllers.Act) (int, []byte, error) {
	// A built-in kind may be stored in a version that is no longer served, as EndpointSlice is in 1.30.
	if kind := act.Resource.GroupVersion().WithKind(act.Kind); scheme.Scheme.Recognizes(kind) {
		if _, err := s.kinds.ResourceOf(kind); err != nil {
			kind.Version = ""
			if preferred, err := s.kinds.ResourceOf(kind); err == nil {
				act.Resource = preferred.Resource
			}
		}
	}
	method, path, contentType := act.HTTP()
	return s.upstream.Admin(method, path, contentType, act.Body)
}
