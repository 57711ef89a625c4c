package proxy

import (
	"net/http"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func TestOnlyAFailedTestOfAJSONPatchIsRecordedAsAConflict(t *testing.T) {
	f := newFixture(t)
	settings := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "settings"}, Data: map[string]string{"a": "1"}}
	must(f.direct.Create(t.Context(), settings, metav1.CreateOptions{}))
	f.begin(nil)
	for _, c := range []struct {
		patch string
		want  int32
	}{
		{`[{"op":"test","path":"/data/a","value":"2"},{"op":"remove","path":"/data/a"}]`, http.StatusConflict},
		{`[{"op":"test","path":"/data/a","value":"1"},{"op":"add","path":"/data/no key","value":""}]`, http.StatusUnprocessableEntity},
		{`[{"op":"remove","path":"/data/absent"}]`, http.StatusUnprocessableEntity},
	} {
		_, err := f.proxied.Patch(t.Context(), "settings", types.JSONPatchType, []byte(c.patch), metav1.PatchOptions{})
		if !apierrors.IsInvalid(err) {
			t.Errorf("%s: the client got %v, want the server's 422", c.patch, err)
		}
		if got := inTurn(func() int32 { return f.lastCode }); got != c.want {
			t.Errorf("%s: recorded %d, want %d", c.patch, got, c.want)
		}
	}
}
