package sandbox

import (
	"fmt"
	"net/http"
	"os"
	"path"
	"time"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/protocol"
)

// cluster configures the built-in controllers, which act while the controller under test is idle.
type cluster struct {
	options   controllers.Options
	pod       string            // the --pod-stub command
	logs      map[string]string // Pod logs produced by the current action, by UID
	failed    map[string]int
	faults    []string // the requested cluster faults
	injecting string   // the cluster fault that the current action injects, if any
}

// clusterActs runs the built-in controllers up to the first write to a watched kind. It reports
// whether the controller may react, which a polling controller may do after any write.
func (r *run) clusterActs() bool {
	for hasActed := false; ; hasActed = true {
		act, err := r.sandbox.nextAct(r.state)
		if err != nil {
			r.err = err
			return false
		}
		r.errors.SetClusterError("")
		if act == nil {
			return hasActed && r.requests.IsPolling()
		}
		r.Lock()
		code, response := r.make(act)
		r.Unlock()
		if r.err != nil {
			return false
		}
		if code >= http.StatusBadRequest {
			r.errors.SetClusterError(fmt.Sprintf("the %s cannot %s %s %s: %s", act.Actor, act.Verb, act.Kind, path.Join(act.Namespace, act.Name), apiserver.ErrorMessage(response)))
			return r.sandbox.cluster.mayRetry(act, code, response)
		}
		if r.session.IsWatched(act.Resource.Group + "/" + act.Kind) {
			return true
		}
	}
}

// make performs and records one action of a built-in controller. The run must be locked.
func (r *run) make(act *controllers.Act) (code int, response []byte) {
	code, response, err := r.sandbox.perform(act)
	if err != nil {
		r.err = err
	}
	if what := r.sandbox.cluster.injecting; what != "" && code < http.StatusBadRequest {
		r.state.ClusterFaults = append(r.state.ClusterFaults, what)
	}
	r.Record(&protocol.WriteRecord{
		By: protocol.WriteRecord_CLUSTER, Actor: act.Actor, Verb: act.Verb, Group: act.Resource.Group, Kind: act.Kind,
		Namespace: act.Namespace, Name: act.Name, Subresource: act.Subresource, Code: int32(code),
	})
	return code, response
}

// StepCluster implements proxy.Host.
func (r *run) StepCluster() {
	act, err := r.sandbox.nextAct(r.state)
	if err != nil {
		r.err = err
	} else if act != nil {
		r.make(act)
	}
}

// mayRetry counts a failed action and allows up to three retries.
func (s *cluster) mayRetry(act *controllers.Act, code int, response []byte) bool {
	what := fmt.Sprint(act.Actor, ": ", act.Verb, " ", act.Kind, " ", act.Namespace, "/", act.Name, " ", act.Subresource)
	s.failed[what]++
	if s.failed[what] > 3 {
		fmt.Fprintf(os.Stderr, "a built-in controller keeps failing: %s: %d %s\n", what, code, apiserver.ErrorMessage(response))
		return false
	}
	return true
}

// nextAct returns the built-in controllers' next action and adds any new Pod logs to state.
func (s *sandbox) nextAct(state *protocol.Snapshot) (*controllers.Act, error) {
	s.cluster.options.Now = time.Now()
	s.cluster.logs, s.cluster.injecting = map[string]string{}, ""
	act, err := controllers.Next(s.snapshots.Objects(), s.cluster.with(state.ClusterFaults))
	for uid, log := range s.cluster.logs {
		digest, err := s.snapshots.SaveBlob([]byte(log))
		if err != nil {
			return nil, err
		}
		state.Logs[uid] = digest
	}
	return act, err
}

func (s *sandbox) perform(act *controllers.Act) (int, []byte, error) {
	method := map[string]string{"create": http.MethodPost, "update": http.MethodPut, "patch": http.MethodPatch, "delete": http.MethodDelete}[act.Verb]
	name := act.Name
	if act.Verb == "create" && act.Subresource == "" {
		name = ""
	}
	contentType := "application/json"
	if act.Verb == "patch" {
		contentType = string(act.PatchType)
	}
	return s.server.Request(method, apiserver.PathOf(act.Resource, act.Namespace, name, act.Subresource), contentType, act.Body)
}
