// Package differential compares the built-in controllers with kube-controller-manager.
//
// Each file in testdata is a scenario with its own namespace. Each YAML document in it is a step: a
// list of objects to create or merge, or, with the field "delete: POLICY", to delete. The states
// after each step must be equal after normalization. Both sides use the same API server and our
// kubelet, scheduler and volume provisioner.
package differential

import (
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/diff"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/snapshot"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

const (
	stableFor   = 1500 * time.Millisecond // the Job controller batches events for a second
	stepTimeout = 45 * time.Second
)

type fields = map[string]any

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestConvergedStatesMatchKubeControllerManager(t *testing.T) {
	c, steps := newCluster(t), readSteps()
	start := must(c.store.Save(&protocol.Snapshot{}))
	var ours []map[string]string
	missing := controllers.MissingFeatures{}
	for _, step := range steps {
		c.apply(step)
		c.converge()
		ours = append(ours, normalize(c.store.Objects()))
		missing.AddIdleCluster(c.store.Objects(), time.Now())
	}
	for name := range missing {
		t.Errorf("a scenario uses %s, which is reported as missing", name)
	}
	if err := c.store.Restore(must(c.store.Load(start))); err != nil {
		t.Fatal(err)
	}
	c.startManager()
	for i, step := range steps {
		c.apply(step)
		began := time.Now()
		theirs := c.await(ours[i])
		t.Logf("step %d: %d entries, %v", i, len(theirs), time.Since(began))
		all := maps.Clone(theirs)
		maps.Copy(all, ours[i])
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if ours[i][name] != theirs[name] {
				t.Errorf("step %d, %s (-ours +theirs):\n%s", i, name,
					diff.Diff(strings.Split(ours[i][name], "\n"), strings.Split(theirs[name], "\n")))
			}
		}
	}
}

// readSteps combines the scenarios, so that they run at the same time. Step 0 creates namespaces.
func readSteps() [][]fields {
	steps := [][]fields{nil}
	for _, file := range must(filepath.Glob("testdata/*.yaml")) {
		namespace := strings.TrimSuffix(filepath.Base(file), ".yaml")
		steps[0] = append(steps[0], fields{"kind": "Namespace", "metadata": fields{"name": namespace}})
		for i, document := range strings.Split(string(must(os.ReadFile(file))), "\n---\n") {
			var objects []fields
			must(0, yaml.Unmarshal([]byte(document), &objects))
			for _, o := range objects {
				o["metadata"].(fields)["namespace"] = namespace
			}
			if i+1 == len(steps) {
				steps = append(steps, nil)
			}
			steps[i+1] = append(steps[i+1], objects...)
		}
	}
	return steps
}

type cluster struct {
	*testing.T
	server  *apiserver.Server
	kinds   *apiserver.Kinds
	store   *snapshot.Store
	options controllers.Options
}

func newCluster(t *testing.T) *cluster {
	tier.Full(t)
	server := apiservertest.Start(t)
	c := &cluster{
		T:      t,
		server: server,
		kinds:  must(apiserver.NewKinds(server.Config)),
		store:  must(snapshot.NewStore(t.TempDir(), server)),
	}
	must(0, c.store.HideExisting())
	c.options.Hidden = c.store.Hidden
	c.options.PodFails = func(pod *unstructured.Unstructured) bool { return pod.GetLabels()["fails"] != "" }
	return c
}

// startManager replaces our controllers with kube-controller-manager's of the same names.
func (c *cluster) startManager() {
	c.options.Disabled = must(controllers.Select(controllers.Manager))
	// The real ones need a kubelet's heartbeats and the API server's signing key.
	delete(c.options.Disabled, "node-lifecycle-controller")
	delete(c.options.Disabled, "serviceaccount-token-controller")
	apiservertest.StartControllers(c.T, c.server, slices.Sorted(maps.Keys(c.options.Disabled))...)
}

func (c *cluster) apply(step []fields) {
	for _, given := range step {
		o := (&unstructured.Unstructured{Object: given}).DeepCopy()
		mapping := must(c.kinds.Named(o.GetKind()))
		if o.SetGroupVersionKind(mapping.GroupVersionKind); mapping.Scope.Name() != "namespace" {
			o.SetNamespace("")
		}
		verb, body := "patch", must(o.MarshalJSON())
		if policy := given["delete"]; policy != nil {
			verb, body = "delete", must(json.Marshal(fields{"propagationPolicy": policy}))
		}
		act := &controllers.Act{
			Verb:      verb,
			Resource:  mapping.Resource,
			Namespace: o.GetNamespace(),
			Name:      o.GetName(),
			Body:      body,
		}
		code, message := c.perform(act)
		if code == http.StatusNotFound && verb == "patch" {
			act.Verb = "create"
			code, message = c.perform(act)
		}
		if code < http.StatusBadRequest && given["status"] != nil {
			act.Verb, act.Subresource = "patch", "status"
			code, message = c.perform(act)
		}
		if code >= http.StatusBadRequest {
			c.Fatalf("%s %v: got status %d, want success: %s", act.Verb, given, code, message)
		}
	}
}

func (c *cluster) perform(act *controllers.Act) (int, []byte) {
	method, path, contentType := act.HTTP()
	code, response, err := c.server.Request(method, path, contentType, act.Body)
	return must(code, err), response
}

// converge runs our enabled controllers. A request may fail only in a race with the real ones.
func (c *cluster) converge() {
	for range 3000 {
		must(c.store.Refresh())
		c.options.Now = time.Now()
		act := must(controllers.Next(c.store.Objects(), c.options))
		if act == nil {
			return
		}
		code, message := c.perform(act)
		isRace := c.options.Disabled != nil && (code == http.StatusConflict || code == http.StatusNotFound)
		if code >= http.StatusBadRequest && !isRace {
			c.Fatalf("%s: %s %s: got status %d, want success: %s",
				act.Actor, act.Verb, act.Body, code, message)
		}
	}
	c.Fatal("our controllers do not converge")
}

// await returns the state once it is stable and as wanted, or at the timeout.
func (c *cluster) await(want map[string]string) (state map[string]string) {
	version, changed := c.store.Version(), time.Now()
	for deadline := changed.Add(stepTimeout); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if c.converge(); c.store.Version() != version {
			version, changed, state = c.store.Version(), time.Now(), nil
		} else if state == nil && time.Since(changed) >= stableFor {
			if state = normalize(c.store.Objects()); maps.Equal(state, want) {
				return state
			}
		}
	}
	c.Errorf("kube-controller-manager did not reach a stable state equal to ours in %v", stepTimeout)
	return normalize(c.store.Objects())
}
