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
	o := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: words[1], ResourceVersion: words[3]}, Data: map[string]string{"v": words[2]}}
	switch words[0] {
	case "generate":
		o.Name, o.GenerateName = "", o.Name
		fallthrough
	case "create":
		_, err = f.proxied.Create(ctx, o, metav1.CreateOptions{})
	case "update":
		_, err = f.proxied.Update(ctx, o, metav1.UpdateOptions{})
	case "apply":
		body := fmt.Appendf(nil, "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {v: %q}}", o.Name, words[2])
		_, err = f.proxied.Patch(ctx, o.Name, types.ApplyPatchType, body, metav1.PatchOptions{FieldManager: "test"})
	case "delete":
		err = f.proxied.Delete(ctx, o.Name, metav1.DeleteOptions{})
	case "clear":
		err = f.proxied.DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{FieldSelector: "metadata.name=" + o.Name})
	}
	return err
}

func TestFaultsHitTheSecondChangingWrite(t *testing.T) {
	for _, test := range []struct{ verb, name, before, target string }{
		{"create", "a*", "create a, create b, create ab, create ab", "generate a-"},
		{"update", "a", "update a x, update a x, update a y 1, update held y", "update a y"},
		{"apply", "new", "apply new x, apply new x", "apply new y"},
		{"delete", "*", "delete held, delete held, delete missing", "delete a"},
		{"delete", "*", "clear held, clear held, clear missing", "clear a"},
	} {
		for _, moment := range []protocol.Trigger_Moment{protocol.Trigger_BEFORE_WRITE, protocol.Trigger_AFTER_WRITE} {
			t.Run(fmt.Sprint(moment, " ", test.target), func(t *testing.T) {
				f := newFixture(t)
				f.create("a")
				f.create("held", "example.dev/hold")
				f.begin(&protocol.Trigger{Moment: moment, Write: &protocol.WriteTarget{Verb: test.verb, Kind: "ConfigMap", Namespace: "test-*", Name: test.name, Occurrence: 2}}, nil)
				for write := range strings.SplitSeq(test.before, ",") {
					if f.do(write); f.fired() {
						t.Fatal("it fired at", write)
					}
				}
				before := server.Storage.Revision()
				if err := f.do(test.target); !f.fired() || !apierrors.IsTimeout(err) {
					t.Fatalf("fired: %v, error: %v", f.fired(), err)
				}
				if isStored := server.Storage.Revision() > before; isStored != (moment == protocol.Trigger_AFTER_WRITE) {
					t.Error("stored:", isStored)
				}
				if f.do(test.target); f.faulted != 1 {
					t.Error("faulted writes:", f.faulted)
				}
			})
		}
	}
}
