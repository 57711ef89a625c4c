package proxy

// These compare what the proxy serves by itself with the responses of kube-apiserver.

import (
	"fmt"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
)

func TestWatchesEqualThoseOfTheServer(t *testing.T) {
	// The keys are the numbers of events.
	for count, options := range map[int]metav1.ListOptions{
		9:  {},
		10: streamingList(),
		5:  {LabelSelector: "in"},
		7:  {FieldSelector: "metadata.name=a"},
		8:  {ResourceVersion: "a"},
	} {
		f := newFixture(t)
		if version := f.create("a", "example.dev/hold").ResourceVersion; options.ResourceVersion != "" {
			options.ResourceVersion = version
		}
		f.begin(nil)
		real, own := must(f.direct.Watch(t.Context(), options)), must(f.proxied.Watch(t.Context(), options))
		patch := func(metadata string) {
			body := fmt.Appendf(nil, `{"metadata": {%s}}`, metadata)
			must(f.proxied.Patch(t.Context(), "a", types.MergePatchType, body, metav1.PatchOptions{}))
		}
		patch(`"labels": {"in": "1"}`)
		f.do("create b")
		patch(`"labels": {"in": null}`)
		patch(`"labels": {"in": null}`)
		patch(`"labels": {"in": "2"}`)
		f.do("delete a")
		patch(`"finalizers": null`)
		f.do("delete b")
		f.do("create a")
		for range count {
			want, got := <-real.ResultChan(), <-own.ResultChan()
			if want.Type != got.Type ||
				want.Type != "BOOKMARK" && !equality.Semantic.DeepEqual(want.Object, got.Object) {
				t.Fatalf("event of the watch %v:\n got %v\nwant %v", options, got, want)
			}
		}
		expectEvents(t, own)
	}
}

func TestRenewalsAreStoredAndConflict(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	f.begin(nil)
	own := f.client.CoordinationV1().Leases(f.namespace)
	real := kubernetes.NewForConfigOrDie(server.Config).CoordinationV1().Leases(f.namespace)
	lease := must(own.Create(ctx, &coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{Name: "a"},
		Spec:       coordinationv1.LeaseSpec{HolderIdentity: new("a")},
	}, metav1.CreateOptions{}))
	for range 3 {
		old := lease
		old.Spec.RenewTime = new(metav1.NowMicro())
		lease = must(own.Update(ctx, old, metav1.UpdateOptions{}))
		want := must(real.Get(ctx, "a", metav1.GetOptions{}))
		if got := must(own.Get(ctx, "a", metav1.GetOptions{})); !equality.Semantic.DeepEqual(got, want) {
			t.Fatalf("Lease read through the proxy:\n got %v\nwant %v", got, want)
		}
		if !equality.Semantic.DeepEqual(lease, want) {
			t.Fatalf("response to the renewal:\n got %v\nwant %v", lease, want)
		}
		if _, err := own.Update(ctx, old, metav1.UpdateOptions{}); !apierrors.IsConflict(err) {
			t.Fatalf("outdated renewal: got %v, want Conflict", err)
		}
	}
}

func TestDerivedAllocationsAreStillExclusive(t *testing.T) {
	f := newFixture(t)
	f.begin(nil)
	create := func(name, address string, port int32) (*corev1.Service, error) {
		return f.client.CoreV1().Services(f.namespace).Create(t.Context(), &corev1.Service{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec: corev1.ServiceSpec{
				Type:      corev1.ServiceTypeNodePort,
				ClusterIP: address,
				Ports:     []corev1.ServicePort{{Port: 80, NodePort: port}},
			},
		}, metav1.CreateOptions{})
	}
	first := must(create("a", "", 0)).Spec
	address, port := first.ClusterIP, first.Ports[0].NodePort
	if _, err := create("b", address, 0); !apierrors.IsInvalid(err) {
		t.Fatalf("Service with a duplicate address: got %v, want Invalid", err)
	}
	if _, err := create("b", "", port); !apierrors.IsInvalid(err) {
		t.Fatalf("Service with a duplicate port: got %v, want Invalid", err)
	}
	f.client.CoreV1().Services(f.namespace).Delete(t.Context(), "a", metav1.DeleteOptions{})
	again := must(create("c", address, port)).Spec
	if again.ClusterIP != address {
		t.Errorf("requested address: got %s, want %s", again.ClusterIP, address)
	}
	if got := again.Ports[0].NodePort; got != port {
		t.Errorf("requested port: got %d, want %d", got, port)
	}
}

func TestEventsAreStoredWhenThatMatters(t *testing.T) {
	f := newFixture(t)
	events := f.client.CoreV1().Events(f.namespace)
	create := func(metadata metav1.ObjectMeta) (*corev1.Event, error) {
		return events.Create(t.Context(), &corev1.Event{
			ObjectMeta:     metadata,
			InvolvedObject: corev1.ObjectReference{Namespace: f.namespace},
		}, metav1.CreateOptions{})
	}
	for name, isServed := range map[string]func() bool{
		"list": func() bool {
			options := metav1.ListOptions{FieldSelector: "metadata.name=list"}
			return len(must(events.List(t.Context(), options)).Items) == 1
		},
		"generate": func() bool { return must(create(metav1.ObjectMeta{GenerateName: "a-"})).Name != "" },
		"duplicate": func() bool {
			_, err := create(metav1.ObjectMeta{Name: "duplicate"})
			return apierrors.IsAlreadyExists(err)
		},
	} {
		f.begin(nil)
		before := server.Storage.Revision()
		must(create(metav1.ObjectMeta{Name: name}))
		if got := server.Storage.Revision(); got != before {
			t.Errorf("%s: revision after a new Event: got %d, want %d as before", name, got, before)
		}
		if !isServed() {
			t.Errorf("%s: the request is served as if Events were stored: got false, want true", name)
		}
	}
}
