package upstream

import (
	"bytes"
	"net/http"
	"testing"
	"time"
)

func TestTheAgesInATableAreNotRemembered(t *testing.T) {
	const table = "application/json;as=Table;v=v1;g=meta.k8s.io"
	beginFirstRun(t, never)
	create("a")
	list(table)
	client.World.Set(epoch.Add(5 * time.Hour))
	if body := list(table).Body; !bytes.Contains(body, []byte(`"5h"`)) {
		t.Errorf(`table after 5 hours: got %s, want the age "5h"`, body)
	}
}

// An apply can change nothing but the time in managedFields. Whether the server then stores it depends on
// its version, and on whether that time is in an earlier second.
func TestAnApplyWithoutEffectInTheSecondOfTheLastChangeSaysNothingOfLaterOnes(t *testing.T) {
	beginFirstRun(t, never)
	apply := func() {
		client.Do(&Request{
			Method: http.MethodPatch, URI: configMaps + "/a?fieldManager=test",
			Subject: "/ConfigMap", Name: "default/a",
			Header: http.Header{"Content-Type": {"application/apply-patch+yaml"}},
			Body:   []byte(`{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {}}`),
		})
	}
	apply()
	apply()
	client.World.Set(epoch.Add(time.Minute))
	apply()
	if client.audit.recalls != 0 {
		t.Errorf("applies answered from memory: got %d, want 0", client.audit.recalls)
	}
}
