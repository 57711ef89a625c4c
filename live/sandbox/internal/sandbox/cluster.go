package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/cluster"
)

// surroundings are the cluster around the controller, which acts when the controller is quiet.
type surroundings struct {
	options cluster.Options
	pod     string            // the command that says what a Pod does
	logs    map[string]string // what Pods said in the act that is being made, by uid
	failed  map[string]int
	unkind  []string // the misfortunes that happen once, each in its time
	happens string   // the one that the act which is being made brings; empty: none
}

// clusterActs lets the cluster do what it would do next, and tells whether the controller may have heard of it. What happens to
// kinds that it does not watch cannot wake it, so the next act follows at once; but one that looks by itself will see the last.
func (r *run) clusterActs() bool {
	for hasActed := false; ; hasActed = true {
		act, err := r.sandbox.nextAct(&r.rest)
		if err != nil {
			r.broken = err
			return false
		}
		if act == nil {
			return hasActed && r.calls.polls()
		}
		r.turn.Lock()
		code, answer := r.make(act)
		r.turn.Unlock()
		if r.broken != nil {
			return false
		}
		if code >= http.StatusBadRequest {
			return r.sandbox.around.mayRetry(act, code, answer)
		}
		if r.watches.has(act.Resource.Group + "/" + act.Kind) {
			return true
		}
	}
}

// make makes one act of the cluster's. It is called with the turn.
func (r *run) make(act *cluster.Act) (code int, answer []byte) {
	code, answer, err := r.sandbox.perform(act)
	if err != nil {
		r.broken = err
	}
	if what := r.sandbox.around.happens; what != "" && code < http.StatusBadRequest {
		r.rest.Happened = append(r.rest.Happened, what)
	}
	r.record(did{
		By: "cluster", Actor: act.Actor, Verb: act.Verb, Group: act.Resource.Group, Kind: act.Kind,
		Namespace: act.Namespace, Name: act.Name, Subresource: act.Subresource, Code: code,
	})
	return code, answer
}

// actBetween lets a busy cluster make its next act while the controller waits for an answer. It is called with the turn.
func (r *run) actBetween() {
	act, err := r.sandbox.nextAct(&r.rest)
	if err != nil {
		r.broken = err
	} else if act != nil {
		r.make(act)
	}
}

// mayRetry: an act that came too late is decided anew. One that fails again and again would never end.
func (s *surroundings) mayRetry(act *cluster.Act, code int, answer []byte) bool {
	what := fmt.Sprint(act.Actor, ": ", act.Verb, " ", act.Kind, " ", act.Namespace, "/", act.Name, " ", act.Subresource)
	s.failed[what]++
	if s.failed[what] > 3 {
		fmt.Fprintf(os.Stderr, "the cluster cannot go on: %s: %d %s\n", what, code, messageIn(answer))
		return false
	}
	return true
}

// nextAct asks what the cluster does next. What a Pod says as it ends becomes part of the world.
func (s *sandbox) nextAct(rest *world) (*cluster.Act, error) {
	s.around.options.Now = time.Now()
	s.around.logs, s.around.happens = map[string]string{}, ""
	act, err := cluster.Next(s.worlds.all(), s.around.with(rest.Happened))
	for uid, log := range s.around.logs {
		digest, err := s.worlds.keepText([]byte(log))
		if err != nil {
			return nil, err
		}
		rest.Logs[uid] = digest
	}
	return act, err
}

func (s *sandbox) perform(act *cluster.Act) (int, []byte, error) {
	method := map[string]string{"create": http.MethodPost, "update": http.MethodPut, "patch": http.MethodPatch, "delete": http.MethodDelete}[act.Verb]
	name := act.Name
	if act.Verb == "create" && act.Subresource == "" {
		name = ""
	}
	contentType := "application/json"
	if act.Verb == "patch" {
		contentType = string(act.PatchType)
	}
	return s.request(method, pathOf(act.Resource, act.Namespace, name, act.Subresource), contentType, act.Body)
}

// podEnd runs the command that says what a Pod does. It reads the Pod as JSON; what it prints is the log, its exit code is the
// Pod's, and the termination message is what it writes to the file named by TERMINATION_LOG.
func (s *surroundings) podEnd(pod *unstructured.Unstructured) (log string, exitCode int, message string) {
	if s.pod == "" {
		return "", 0, ""
	}
	file, err := os.CreateTemp("", "termination")
	if err != nil {
		return err.Error(), 1, ""
	}
	file.Close()
	defer os.Remove(file.Name())
	text, _ := json.Marshal(pod.Object)
	command := exec.Command("sh", "-c", s.pod)
	command.Env = append(os.Environ(), "TERMINATION_LOG="+file.Name())
	command.Stdin = bytes.NewReader(text)
	output, _ := command.CombinedOutput()
	written, _ := os.ReadFile(file.Name())
	s.logs[string(pod.GetUID())] = string(output)
	return string(output), command.ProcessState.ExitCode(), string(written)
}
