// Package builtin lets the built-in controllers act on the API server. The package controllers decides
// their next action; this one performs it, starts the Pods' programs, and retries
// an action that fails.
package builtin

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/manager"
	"stopgap.dev/sandbox/internal/cluster/snapshot"
	"stopgap.dev/sandbox/internal/protocol"
)

// Store holds the cluster's objects; see snapshot.Store.
type Store interface {
	Refresh() ([]*snapshot.Object, error)
	Version() uint64
	Objects() []*unstructured.Unstructured
	Hidden() []*unstructured.Unstructured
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
	// Send makes a request as a user with at most one group; see upstream.Client.As.
	Send    func(user, group, method, uri, contentType string, body []byte) (code int, response []byte, err error)
	Kubelet Kubelet
	Manager *manager.Manager // nil unless the real kube-controller-manager runs
}

// Kubelet runs the Pods' programs; see kubelet.Kubelet.
type Kubelet interface {
	controllers.Programs
	Version() uint64
	Sync()
	Start(pod *unstructured.Unstructured, address string) error
	// RunStub runs a command in place of a Pod to its end, and returns its log.
	RunStub(command string, pod *unstructured.Unstructured, address string) (log []byte, err error)
}

// Cluster holds the built-in controllers of a sandbox. It is not safe for concurrent use.
type Cluster struct {
	config Config
}

// New returns the built-in controllers.
func New(config Config) *Cluster {
	c := &Cluster{config: config}
	c.config.Options.Programs = config.Kubelet
	c.config.Options.Hidden = config.Store.Hidden
	return c
}

// optionsFor returns the options for one action.
func (c *Cluster) optionsFor(podPeriod time.Duration) controllers.Options {
	options := c.config.Options
	options.Now = c.config.Now()
	options.PodPeriod = podPeriod
	return options
}

func (c *Cluster) perform(act *controllers.Act) (code int, response []byte, err error) {
	act.Resource = c.servedResource(act)
	method, path, contentType := act.HTTP()
	code, response, err = c.config.Send(act.User.Name, act.User.Group, method, path, contentType, act.Body)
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

func (c *Cluster) refresh() error {
	if _, err := c.config.Store.Refresh(); err != nil {
		return fmt.Errorf("reading the objects for the built-in controllers: %w", err)
	}
	return nil
}

// setUpLimit ends Converge if the real controllers never come to rest. The first run continues their work.
const setUpLimit = time.Minute

// Converge performs actions outside a run, until only those are left that fail. A run retries them.
// prepare precedes each action. Pods take no time, and their programs do not start.
func (c *Cluster) Converge(prepare func() error) error {
	loops := livelocks{}
	for end := c.config.Now().Add(setUpLimit); c.config.Now().Before(end); {
		if err := c.convergeImitated(prepare); err != nil {
			return err
		}
		writes, err := c.realWrites()
		if err != nil {
			return err
		}
		writes = slices.DeleteFunc(writes, func(w *manager.Write) bool { return loops.obstacle(w.Act) != "" })
		switch {
		case len(writes) > 0:
			c.config.Manager.Perform(writes[0])
			loops.performed(writes[0].Act)
		case c.awaitsManager():
			if err := c.config.Manager.Wait(); err != nil {
				return err
			}
		default:
			return nil
		}
	}
	return nil
}

func (c *Cluster) convergeImitated(prepare func() error) error {
	if err := c.refresh(); err != nil {
		return err
	}
	loops, failed := livelocks{}, map[string]bool{}
	mayRetry := false // an action has succeeded since one has failed
	for {
		if err := prepare(); err != nil {
			return err
		}
		options := c.optionsFor(0)
		options.Postponed = failed
		act, err := controllers.Next(c.config.Store.Objects(), options)
		switch {
		case err != nil, act == nil && !mayRetry:
			return err
		case act == nil:
			clear(failed)
			mayRetry = false
			continue
		case loops.obstacle(act) != "":
			failed[act.Key()] = true
			continue
		}
		code, _, err := c.perform(act)
		if err != nil {
			return err
		}
		if err := c.refresh(); err != nil {
			return err
		}
		if code >= http.StatusBadRequest || !act.HadEffect(c.config.Store.Objects()) {
			failed[act.Key()] = true
			continue
		}
		loops.performed(act)
		mayRetry = len(failed) > 0
	}
}

// Control performs a ControlRequest, and returns the logs of the Pods that ended, by UID. Pods take no time.
// A denied delete does not count as a failure of the garbage collector.
func (c *Cluster) Control(q *protocol.ControlRequest_Cluster) (logs map[string][]byte, err error) {
	options := c.config.Options
	if options.Disabled, err = controllers.SelectOthers(q.Controllers...); err != nil {
		return nil, protocol.InputErrorf("%v", err)
	}
	if q.PodStub == "" {
		options.KeepsRunning = controllers.IsPod
	} else {
		options.Programs, options.StartsPrograms = stubForJobs{c.config.Kubelet}, true
	}
	logs, options.Postponed = map[string][]byte{}, map[string]bool{}
	for {
		act, err := c.nextExceptOn(q.Frozen, options)
		if err != nil || act == nil {
			return logs, err
		}
		if act.Verb == controllers.RunVerb {
			pod, address := act.Pod()
			if logs[string(pod.GetUID())], err = c.config.Kubelet.RunStub(q.PodStub, pod, address); err != nil {
				return nil, err
			}
		} else if code, _, err := c.perform(act); err != nil || code >= http.StatusBadRequest {
			if code != http.StatusForbidden || act.Verb != "delete" {
				return logs, err
			}
			options.Postponed[act.Key()] = true
		}
	}
}

// stubForJobs gives a stub to each Pod that runs to completion.
type stubForJobs struct{ controllers.Programs }

func (stubForJobs) RuntimeOf(pod *unstructured.Unstructured) controllers.Runtime {
	if controllers.RunsForever(pod) {
		return controllers.Simulated
	}
	return controllers.Stub
}

// nextExceptOn returns the next action for which the objects with the frozen UIDs are hidden, or nil.
func (c *Cluster) nextExceptOn(frozen []string, options controllers.Options) (*controllers.Act, error) {
	if err := c.refresh(); err != nil {
		return nil, err
	}
	c.config.Kubelet.Sync()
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
	return controllers.Next(visible, options)
}
