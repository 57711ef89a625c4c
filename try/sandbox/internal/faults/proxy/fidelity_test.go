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
	streaming := metav1.ListOptions{SendInitialEvents: new(true), AllowWatchBookmarks: true, ResourceVersionMatch: metav1.ResourceVersionMatchNotOlderThan}
	for count, options := range map[int]metav1.ListOptions{9: {}, 10: streaming, 5: {LabelSelector: "in"}, 7: {FieldSelector: "metadata.name=a"}, 8: {ResourceVersion: "a"}} {
		f := newFixture(t)
		if version := f.create("a", "example.dev/hold").ResourceVersion; options.ResourceVersion != "" {
			options.ResourceVersion = version
		}
		f.begin(nil, nil)
		real, own := must(f.direct.Watch(t.Context(), options)), must(f.proxied.Watch(t.Context(), options))
		patch := func(metadata string) {
			must(f.proxied.Patch(t.Context(), "a", types.MergePatchType, fmt.Appendf(nil, `{"metadata": {%s}}`, metadata), metav1.PatchOptions{}))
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
			if want.Type != got.Type || want.Type != "BOOKMARK" && !equality.Semantic.DeepEqual(want.Object, got.Object) {
				t.Fatalf("%v:\ngot  %v\nwant %v", options, got, want)
			}
		}
		expectEvents(t, own)
	}
}

func TestRenewalsAreStoredAndConflict(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	f.begin(nil, nil)
	own, real := f.client.CoordinationV1().Leases(f.namespace), kubernetes.NewForConfigOrDie(server.Config).CoordinationV1().Leases(f.namespace)
	lease := must(own.Create(ctx, &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: coordinationv1.LeaseSpec{HolderIdentity: new("a")}}, metav1.CreateOptions{}))
	for range 3 {
		old := lease
		old.Spec.RenewTime = new(metav1.NowMicro())
		lease = must(own.Update(ctx, old, metav1.UpdateOptions{}))
		want := must(real.Get(ctx, "a", metav1.GetOptions{}))
		if got := must(own.Get(ctx, "a", metav1.GetOptions{})); !equality.Semantic.DeepEqual(got, want) || !equality.Semantic.DeepEqual(lease, want) {
			t.Fatalf("got %v and %v, want %v", lease, got, want)
		}
		if _, err := own.Update(ctx, old, metav1.UpdateOptions{}); !apierrors.IsConflict(err) {
			t.Fatal("an outdated renewal got", err)
		}
	}
}

func TestDerivedAllocationsAreStillExclusive(t *testing.T) {
	f := newFixture(t)
	f.begin(nil, nil)
	create := func(name, address string, port int32) (*corev1.Service, error) {
		spec := corev1.ServiceSpec{Type: corev1.ServiceTypeNodePort, ClusterIP: address, Ports: []corev1.ServicePort{{Port: 80, NodePort: port}}}
		return f.client.CoreV1().Services(f.namespace).Create(t.Context(), &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: spec}, metav1.CreateOptions{})
	}
	first := must(create("a", "", 0)).Spec
	address, port := first.ClusterIP, first.Ports[0].NodePort
	_, sameAddress := create("b", address, 0)
	if _, samePort := create("b", "", port); !apierrors.IsInvalid(sameAddress) || !apierrors.IsInvalid(samePort) {
		t.Fatalf("duplicates got %v and %v", sameAddress, samePort)
	}
	f.client.CoreV1().Services(f.namespace).Delete(t.Context(), "a", metav1.DeleteOptions{})
	if again := must(create("c", address, port)).Spec; again.ClusterIP != address || again.Ports[0].NodePort != port {
		t.Error("requested values were replaced:", again)
	}
}

func TestEventsAreStoredWhenThatMatters(t *testing.T) {
	f := newFixture(t)
	events := f.client.CoreV1().Events(f.namespace)
	create := func(metadata metav1.ObjectMeta) (*corev1.Event, error) {
		return events.Create(t.Context(), &corev1.Event{ObjectMeta: metadata, InvolvedObject: corev1.ObjectReference{Namespace: f.namespace}}, metav1.CreateOptions{})
	}
	for name, isServed := range map[string]func() bool{
		"list": func() bool {
			return len(must(events.List(t.Context(), metav1.ListOptions{FieldSelector: "metadata.name=list"})).Items) == 1
		},
		"generate": func() bool { return must(create(metav1.ObjectMeta{GenerateName: "a-"})).Name != "" },
		"duplicate": func() bool {
			_, err := create(metav1.ObjectMeta{Name: "duplicate"})
			return apierrors.IsAlreadyExists(err)
		},
	} {
		f.begin(nil, nil)
		before := server.Storage.Revision()
		if must(create(metav1.ObjectMeta{Name: name})); server.Storage.Revision() != before || !isServed() {
			t.Error(name)
		}
	}
}
