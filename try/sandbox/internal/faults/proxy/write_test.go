package proxy

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/protocol"
)

// do performs a write given as "VERB NAME [VALUE [RESOURCE_VERSION]]".
func (f *fixture) do(write string) (err error) {
	words, ctx := append(strings.Fields(write), "", ""), f.t.Context()
	o := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: words[1], ResourceVersion: words[3]},
		Data:       map[string]string{"v": words[2]},
	}
	switch words[0] {
	case "generate":
		o.Name, o.GenerateName = "", o.Name
		fallthrough
	case "create":
		_, err = f.proxied.Create(ctx, o, metav1.CreateOptions{})
	case "update":
		_, err = f.proxied.Update(ctx, o, metav1.UpdateOptions{})
	case "apply":
		body := fmt.Appendf(nil, `
apiVersion: v1
kind: ConfigMap
metadata: {name: %s}
data: {v: %q}`, o.Name, words[2])
		options := metav1.PatchOptions{FieldManager: "test"}
		_, err = f.proxied.Patch(ctx, o.Name, types.ApplyPatchType, body, options)
	case "delete":
		err = f.proxied.Delete(ctx, o.Name, metav1.DeleteOptions{})
	case "clear":
		selected := metav1.ListOptions{FieldSelector: "metadata.name=" + o.Name}
		err = f.proxied.DeleteCollection(ctx, metav1.DeleteOptions{}, selected)
	}
	return err
}

func TestFaultsHitTheSecondChangingWrite(t *testing.T) {
	moments := []protocol.Trigger_Moment{protocol.Trigger_BEFORE_WRITE, protocol.Trigger_AFTER_WRITE}
	for _, test := range []struct{ verb, name, before, target string }{
		{
			verb: "create", name: "a*",
			before: "create a, create b, create ab, create ab",
			target: "generate a-",
		},
		{
			verb: "update", name: "a",
			before: "update a x, update a x, update a y 1, update held y",
			target: "update a y",
		},
		{
			verb: "apply", name: "new",
			before: "apply new x, apply new x",
			target: "apply new y",
		},
		{
			verb: "delete", name: "*",
			before: "delete held, delete held, delete missing",
			target: "delete a",
		},
		{
			verb: "delete", name: "*",
			before: "clear held, clear held, clear missing",
			target: "clear a",
		},
	} {
		for _, moment := range moments {
			t.Run(fmt.Sprint(moment, " ", test.target), func(t *testing.T) {
				f := newFixture(t)
				f.create("a")
				f.create("held", "example.dev/hold")
				f.begin(&protocol.Trigger{Moment: moment, Write: &protocol.WriteTarget{
					Verb: test.verb, Kind: "ConfigMap", Namespace: "test-*", Name: test.name,
					Occurrence: 2,
				}}, nil)
				for write := range strings.SplitSeq(test.before, ",") {
					if f.do(write); f.fired() {
						t.Fatalf("the fault fired at %q, want it at %q", write, test.target)
					}
				}
				before := server.Storage.Revision()
				if err := f.do(test.target); !f.fired() || !apierrors.IsTimeout(err) {
					t.Fatalf("target: got fired %v and error %v, want true and Timeout", f.fired(), err)
				}
				isStored := server.Storage.Revision() > before
				if want := moment == protocol.Trigger_AFTER_WRITE; isStored != want {
					t.Errorf("target is stored: got %v, want %v", isStored, want)
				}
				if f.do(test.target); f.faulted != 1 {
					t.Errorf("faulted writes after a retry: got %d, want 1", f.faulted)
				}
			})
		}
	}
}
