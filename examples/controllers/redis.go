package main

// The example "redis" keeps a Redis primary and a replica, which hold their data only in memory. For a new
// version it adds two Pods as replicas, hands over to one of them, and deletes the old Pods. If the primary's
// node is lost, it promotes the replica.
//
// Bug: it waits for a new replica's first synchronization only just after attaching it. If it crashes then,
// its successor finds the replica attached, and hands over to an empty server. The fix asks the replicas.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
)

const redisName = "redis"

type redisReconciler struct {
	client.Client
	reader  client.Reader // without a cache
	withBug bool
}

// newCache returns an empty Cache. Its schema is in examples/redis/cache.yaml.
func newCache() *unstructured.Unstructured {
	cache := &unstructured.Unstructured{}
	cache.SetGroupVersionKind(schema.GroupVersionKind{Group: "example.dev", Version: "v1", Kind: "Cache"})
	return cache
}

func addRedis(mgr manager.Manager, withBug bool) error {
	reconciler := &redisReconciler{Client: mgr.GetClient(), reader: mgr.GetAPIReader(), withBug: withBug}
	return ctrl.NewControllerManagedBy(mgr).For(newCache()).Owns(&corev1.Pod{}).Owns(&corev1.Service{}).Complete(reconciler)
}

// errPending means that the servers need more time.
var errPending = errors.New("pending")

func (r *redisReconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	cache := newCache()
	if err := r.reader.Get(ctx, request.NamespacedName, cache); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	err := r.converge(ctx, cache)
	if err != nil && !errors.Is(err, errPending) {
		return ctrl.Result{}, err
	}
	ready, period := metav1.ConditionTrue, 10*time.Second
	if err != nil {
		ready, period = metav1.ConditionFalse, 2*time.Second
	}
	status := fmt.Appendf(nil, `{"status": {"conditions": [{"type": "Ready", "status": %q}]}}`, ready)
	if conditions, _, _ := unstructured.NestedSlice(cache.Object, "status", "conditions"); len(conditions) == 1 &&
		conditions[0].(map[string]any)["status"] == string(ready) {
		return ctrl.Result{RequeueAfter: period}, nil
	}
	return ctrl.Result{RequeueAfter: period}, r.Status().Patch(ctx, cache, client.RawPatch(types.MergePatchType, status))
}

func (r *redisReconciler) converge(ctx context.Context, cache *unstructured.Unstructured) error {
	version, _, _ := unstructured.NestedString(cache.Object, "spec", "version")
	servers, lost, err := r.serversOf(ctx, cache, version)
	if err != nil {
		return err
	}
	// A lost primary runs on. The Service must not lead to it when its node returns.
	if err := r.label(ctx, lost, nil); err != nil || len(servers) == 0 {
		return cmp.Or(err, errPending)
	}
	primary, err := elect(servers)
	if err != nil {
		return err
	}
	if err := r.attach(servers, primary); err != nil {
		return err
	}
	if len(lost) > 0 {
		return cmp.Or(r.label(ctx, servers, primary), errPending)
	}
	isOld := func(s *redisServer) bool { return s.pod.Labels["version"] != version }
	if isOld(primary) {
		current := slices.DeleteFunc(slices.Clone(servers), isOld)
		successor := current[len(current)-1]
		if err := errors.Join(primary.follow(successor), successor.lead()); err != nil {
			return err
		}
		primary = successor
	}
	if err := r.label(ctx, servers, primary); err != nil {
		return err
	}
	if old := slices.IndexFunc(servers, isOld); old >= 0 {
		return cmp.Or(r.Delete(ctx, servers[old].pod), errPending)
	}
	return nil
}

// serversOf creates the missing objects, and returns the servers by the names of their Pods once all respond.
// It does not wait for the servers on a lost node, and returns those separately.
func (r *redisReconciler) serversOf(ctx context.Context, cache *unstructured.Unstructured, version string) (servers, lost []*redisServer, err error) {
	for _, wanted := range []client.Object{redisService(cache), redisPod(cache, version, 0), redisPod(cache, version, 1)} {
		missing := r.reader.Get(ctx, client.ObjectKeyFromObject(wanted), wanted.DeepCopyObject().(client.Object))
		if err := client.IgnoreNotFound(missing); err != nil {
			return nil, nil, err
		}
		if missing != nil {
			return nil, nil, cmp.Or(ctrl.SetControllerReference(cache, wanted, r.Scheme()), r.Create(ctx, wanted), errPending)
		}
	}
	var pods corev1.PodList
	if err := r.reader.List(ctx, &pods, client.InNamespace(cache.GetNamespace()), client.MatchingLabels{"cache": cache.GetName()}); err != nil {
		return nil, nil, err
	}
	for i := range pods.Items {
		server := &redisServer{pod: &pods.Items[i]}
		isWithdrawn := server.pod.Labels["version"] != version && keepsCrashing(server.pod)
		switch {
		case server.pod.Status.Phase == corev1.PodFailed || isWithdrawn:
			return nil, nil, cmp.Or(r.Delete(ctx, server.pod), errPending)
		case isOnLostNode(server.pod):
			lost = append(lost, server)
		case server.pod.DeletionTimestamp != nil || server.pod.Status.PodIP == "" || server.refresh() != nil:
			return nil, nil, errPending
		default:
			servers = append(servers, server)
		}
	}
	return servers, lost, nil
}

func keepsCrashing(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.ContainerStatuses, func(status corev1.ContainerStatus) bool {
		return status.State.Waiting != nil && status.State.Waiting.Reason == "CrashLoopBackOff"
	})
}

// isOnLostNode reports whether Kubernetes has marked a Pod as unready although its kubelet has not.
func isOnLostNode(pod *corev1.Pod) bool {
	holds := map[corev1.PodConditionType]bool{}
	for _, condition := range pod.Status.Conditions {
		holds[condition.Type] = condition.Status == corev1.ConditionTrue
	}
	return holds[corev1.ContainersReady] && !holds[corev1.PodReady]
}

// elect returns the primary. If there is none, it promotes the server that has the most data.
func elect(servers []*redisServer) (*redisServer, error) {
	// After the return of a node there are two primaries. The one that the Service leads to has the latest writes.
	isServing := func(s *redisServer) bool { return s.isPrimary() && s.pod.Labels["role"] == "primary" }
	if i := slices.IndexFunc(servers, isServing); i >= 0 {
		return servers[i], nil
	}
	if i := slices.IndexFunc(servers, (*redisServer).isPrimary); i >= 0 {
		return servers[i], nil
	}
	best := slices.MaxFunc(servers, func(a, b *redisServer) int { return cmp.Compare(a.offset(), b.offset()) })
	return best, best.lead()
}

// attach returns nil once all other servers have the primary's data.
func (r *redisReconciler) attach(servers []*redisServer, primary *redisServer) error {
	for _, server := range servers {
		if server == primary {
			continue
		}
		if !server.follows(primary) {
			if err := server.follow(primary); err != nil {
				return err
			}
			for tries := 0; tries < 10 && !server.isSynchronized(); tries++ {
				time.Sleep(time.Second)
				server.refresh()
			}
		} else if r.withBug {
			continue
		}
		if !server.isSynchronized() {
			return errPending
		}
	}
	return nil
}

// label leads the Service to the primary.
func (r *redisReconciler) label(ctx context.Context, servers []*redisServer, primary *redisServer) error {
	for _, server := range servers {
		role := "replica"
		if server == primary {
			role = "primary"
		}
		if server.pod.Labels["role"] == role {
			continue
		}
		patch := fmt.Appendf(nil, `{"metadata": {"labels": {"role": %q}}}`, role)
		if err := r.Patch(ctx, server.pod, client.RawPatch(types.MergePatchType, patch)); err != nil {
			return err
		}
	}
	return nil
}

func redisService(cache *unstructured.Unstructured) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: cache.GetNamespace(), Name: cache.GetName()},
		Spec: corev1.ServiceSpec{
			Selector: map[string]string{"cache": cache.GetName(), "role": "primary"},
			Ports:    []corev1.ServicePort{{Port: redisPort}},
		},
	}
}

// redisPod starts as the replica of no server. A primary that restarts empty must not be copied.
func redisPod(cache *unstructured.Unstructured, version string, index int) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: cache.GetNamespace(),
			Name:      fmt.Sprintf("%s-v%s-%d", cache.GetName(), version, index),
			Labels:    map[string]string{"cache": cache.GetName(), "version": version, "role": "replica"},
		},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{
			Name:       "redis",
			Image:      "redis:" + version,
			WorkingDir: "/data",
			Command: []string{
				"redis-server", "--replicaof", "127.0.0.1", "1", "--protected-mode", "no", "--save", "",
				"--repl-diskless-sync-delay", "2",
			},
		}}},
	}
}
