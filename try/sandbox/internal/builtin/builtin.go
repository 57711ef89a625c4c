// Package builtin lets the built-in controllers act on the API server. The package controllers decides
// their next action; this one performs it, runs the Pod stub, injects the cluster faults, and notices
// when an action keeps failing.
package builtin

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/snapshot"
	"stopgap.dev/sandbox/internal/stubs"
	"stopgap.dev/sandbox/internal/webhooks"
)

// retriesMax is how often an action that fails is repeated in one run.
const retriesMax = 3

// Store holds the cluster's objects and the Pods' logs; see snapshot.Store.
type Store interface {
	Refresh() ([]*snapshot.Object, error)
	Version() uint64
	Objects() []*unstructured.Unstructured
	Hidden() []*unstructured.Unstructured
	SaveBlob([]byte) (digest string, err error)
}

// Kinds resolves the served kinds; see apiserver.Kinds.
type Kinds interface {
	ResourceOf(schema.GroupVersionKind) (*meta.RESTMapping, error)
}

// Config holds what the built-in controllers need from their sandbox.
type Config struct {
	Options controllers.Options // without the time and the callbacks
	Now     func() time.Time
	Store   Store
	Kinds   Kinds
	// Send makes a request as an administrator.
	Send func(method, uri, contentType string, body []byte) (code int, response []byte, err error)

	PodStub string // the command; without one, Pods succeed
	RunPod  func(command string, pod *unstructured.Unstructured) (stubs.PodResult, error)
}

// Cluster holds the built-in controllers of a sandbox. It is not safe for concurrent use.
type Cluster struct {
	config   Config
	failures map[string]int // by action
	faults   faults

	// The results of the Pod stub in the current action.
	logs       map[string]string // by the Pod's UID
	podFailure error
}

// New returns built-in controllers without cluster faults.
func New(config Config) *Cluster {
	c := &Cluster{config: config, failures: map[string]int{}}
	c.config.Options.PodEnd = c.endPod
	c.config.Options.Hidden = config.Store.Hidden
	return c
}

// EnableFaults applies the values of cluster-fault to all later actions.
func (c *Cluster) EnableFaults(names []string) { c.faults.enabled = names }

// endPod implements controllers.Options.PodEnd.
func (c *Cluster) endPod(pod *unstructured.Unstructured) (log string, exitCode int, message string) {
	if c.config.PodStub == "" {
		return "", 0, ""
	}
	result, err := c.config.RunPod(c.config.PodStub, pod)
	if err != nil {
		c.podFailure = err
	}
	if result.HasStarted {
		c.logs[string(pod.GetUID())] = result.Log
	}
	return result.Log, result.ExitCode, result.Message
}

// next returns the next action, or nil, and adds any new Pod logs to state.
func (c *Cluster) next(state *protocol.Snapshot, podPeriod time.Duration) (*controllers.Act, error) {
	c.logs, c.podFailure = map[string]string{}, nil
	options := c.faults.apply(c.config.Options, state.ClusterFaults)
	options.Now = c.config.Now()
	options.PodPeriod = podPeriod
	act, err := controllers.Next(c.config.Store.Objects(), options)
	for uid, log := range c.logs {
		digest, err := c.config.Store.SaveBlob([]byte(log))
		if err != nil {
			return nil, fmt.Errorf("saving a Pod's log: %w", err)
		}
		state.Logs[uid] = digest
	}
	return act, cmp.Or(err, c.podFailure)
}

func (c *Cluster) perform(act *controllers.Act) (code int, response []byte, err error) {
	act.Resource = c.servedResource(act)
	method, path, contentType := act.HTTP()
	code, response, err = c.config.Send(method, path, contentType, act.Body)
	if err != nil {
		return 0, nil, fmt.Errorf("the %s's request to %s %s: %w", act.Actor, act.Verb, path, err)
	}
	return code, response, nil
}

// servedResource returns the resource to which to send an action. A built-in kind may be stored in a
// version that is no longer served, as EndpointSlice is in 1.30.
func (c *Cluster) servedResource(act *controllers.Act) schema.GroupVersionResource {
	kind := act.Resource.GroupVersion().WithKind(act.Kind)
	if !scheme.Scheme.Recognizes(kind) {
		return act.Resource
	}
	if _, err := c.config.Kinds.ResourceOf(kind); err == nil {
		return act.Resource
	}
	preferred, err := c.config.Kinds.ResourceOf(kind.GroupKind().WithVersion(""))
	if err != nil {
		return act.Resource
	}
	return preferred.Resource
}

// mayRetry counts a failure of an action, and reports whether to repeat it.
func (c *Cluster) mayRetry(act *controllers.Act) bool {
	action := fmt.Sprintf("%s: %s %s %s/%s %s", act.Actor, act.Verb, act.Kind, act.Namespace, act.Name, act.Subresource)
	c.failures[action]++
	return c.failures[action] <= retriesMax
}

func (c *Cluster) refresh() error {
	if _, err := c.config.Store.Refresh(); err != nil {
		return fmt.Errorf("reading the objects for the built-in controllers: %w", err)
	}
	return nil
}

// Converge performs actions outside a run, until none is left or one must wait for the controller. It
// adds the Pods' logs to state. prepare precedes each action. Pods take no time.
func (c *Cluster) Converge(state *protocol.Snapshot, prepare func() error) error {
	if err := c.refresh(); err != nil {
		return err
	}
	for {
		if err := prepare(); err != nil {
			return err
		}
		act, err := c.next(state, 0)
		if err != nil || act == nil {
			return err
		}
		code, response, err := c.perform(act)
		if err != nil {
			return err
		}
		if err := c.refresh(); err != nil {
			return err
		}
		if webhooks.IsUnavailable(code, response) {
			return nil
		}
		hasFailed := code >= http.StatusBadRequest || !act.HadEffect(c.config.Store.Objects())
		if hasFailed && !c.mayRetry(act) {
			return nil
		}
	}
}

// Control performs a ControlRequest, and returns the logs of the Pods that ended, by UID. Its Pod stub
// replaces that of the Config. Pods take no time.
func (c *Cluster) Control(q *protocol.ControlRequest_Cluster) (logs map[string][]byte, err error) {
	options := c.config.Options
	if options.Disabled, err = controllers.SelectOthers(q.Controllers...); err != nil {
		return nil, protocol.InputErrorf("%v", err)
	}
	options.PodsKeepRunning = q.PodStub == ""
	c.config.PodStub = q.PodStub
	c.logs = map[string]string{}
	for {
		hasActed, err := c.actExceptOn(q.Frozen, options)
		if err != nil {
			return nil, err
		}
		if !hasActed {
			break
		}
	}
	logs = map[string][]byte{}
	for uid, log := range c.logs {
		logs[uid] = []byte(log)
	}
	return logs, nil
}

// actExceptOn performs one action for which the objects with the frozen UIDs are hidden. It reports
// whether there was one that the server has accepted.
func (c *Cluster) actExceptOn(frozen []string, options controllers.Options) (bool, error) {
	if err := c.refresh(); err != nil {
		return false, err
	}
	var visible []*unstructured.Unstructured
	hidden := c.config.Store.Hidden()
	for _, o := range c.config.Store.Objects() {
		if slices.Contains(frozen, string(o.GetUID())) {
			hidden = append(hidden, o)
		} else {
			visible = append(visible, o)
		}
	}
	options.Now = c.config.Now()
	options.Hidden = func() []*unstructured.Unstructured { return hidden }
	act, err := controllers.Next(visible, options)
	if err := cmp.Or(err, c.podFailure); err != nil || act == nil {
		return false, err
	}
	code, _, err := c.perform(act)
	return code < http.StatusBadRequest, err
}
