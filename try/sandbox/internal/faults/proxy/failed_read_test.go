package proxy

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestReadFailsWithTheFaultsCode(t *testing.T) {
	f := newFixture(t)
	f.create("a")
	read := func(code int32) (get, list error) {
		f.begin(func(s *Session) { s.FailReads("/ConfigMap", code, f.fire) })
		_, get = f.proxied.Get(t.Context(), "a", metav1.GetOptions{})
		_, list = f.proxied.List(t.Context(), metav1.ListOptions{})
		return get, list
	}
	if get, list := read(403); !errors.IsForbidden(get) || !errors.IsForbidden(list) {
		t.Errorf("get and list with the code 403: got %v and %v, want Forbidden twice", get, list)
	}
	if get, list := read(404); get != nil || !errors.IsNotFound(list) {
		t.Errorf("get and list with the code 404: got %v and %v, want nil and NotFound", get, list)
	}
}

func TestReadOfExistingObjectFailsOncePerStep(t *testing.T) {
	f := newFixture(t)
	f.begin(func(s *Session) { s.FailReads("/ConfigMap", 504, f.fire) })
	get := func() error {
		_, err := f.proxied.Get(t.Context(), "a", metav1.GetOptions{})
		return err
	}
	must(f.proxied.List(t.Context(), metav1.ListOptions{ResourceVersion: "0"}))
	if err := get(); !errors.IsNotFound(err) {
		t.Fatalf("read of a missing object: got %v, want NotFound", err)
	}
	if f.fired() {
		t.Fatal("fired after the read of a missing object: got true, want false")
	}
	f.create("a")
	for step := range 2 {
		if first, second := get(), get(); !errors.IsTimeout(first) || second != nil {
			t.Fatalf("reads in step %d: got %v and %v, want Timeout and nil", step, first, second)
		}
		inTurn(func() any { f.session.NextStep(); return nil })
	}
}
