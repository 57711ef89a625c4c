package proxy

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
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

func TestADryRunPredictsWhetherAWriteChangesAnything(t *testing.T) {
	for writes, want := range map[string]string{
		"create a, create b, create b, generate a-":          "-+-+",
		"update a x, update a x, update a y 1, update a y":   "+--+",
		"apply new x, apply new x, apply new y":              "+-+",
		"delete held, delete held, delete missing, delete a": "+--+",
		"clear held, clear held, clear missing, clear a":     "+--+",
	} {
		f := newFixture(t)
		f.create("a")
		f.create("held", "example.dev/hold")
		f.begin(nil)
		signs := map[bool]string{true: "+", false: "-"}
		var predicted, observed string
		for write := range strings.SplitSeq(writes, ",") {
			before := server.Storage.Revision()
			f.do(write)
			predicted += signs[inTurn(func() bool { return f.wouldChange })]
			observed += signs[server.Storage.Revision() > before]
		}
		if predicted != want || observed != want {
			t.Errorf("changes by %s: got %s predicted and %s observed, want %s", writes, predicted, observed, want)
		}
	}
}
