package upstream

import (
	"fmt"
	"net/http"
	"testing"

	"k8s.io/apiserver/pkg/endpoints/request"
)

func TestAnExecOverAWebSocketNeedsTheVerbCreateOnANewServer(t *testing.T) {
	const (
		rbac    = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/"
		role    = `{"metadata":{"name":"a"},"rules":[{"apiGroups":[""],"resources":["pods/exec"],"verbs":[%s]}]}`
		binding = `{"metadata":{"name":"a"},"roleRef":{"kind":"Role","name":"a"},"subjects":[{"kind":"ServiceAccount","name":"a"}]}`
	)
	defer func(minor int) { client.Server.Minor = minor }(client.Server.Minor)
	exec := &request.RequestInfo{Verb: "get", Resource: "pods", Subresource: "exec", Namespace: "default", Name: "p"}
	for _, c := range []struct {
		minor     int
		verbs     string
		isAllowed bool
	}{{34, `"get"`, true}, {35, `"get"`, false}, {35, `"create"`, false}, {35, `"get","create"`, true}} {
		beginFirstRun(t, never)
		for resource, body := range map[string]string{"roles": fmt.Sprintf(role, c.verbs), "rolebindings": binding} {
			if response := do(http.MethodPost, rbac+resource, body, "", "", "application/json"); response.Code != http.StatusCreated {
				t.Fatalf("%s: %s", resource, response.Body)
			}
		}
		client.Server.Minor = c.minor
		if err := client.Authorize("system:serviceaccount:default:a", exec); (err == nil) != c.isAllowed {
			t.Errorf("1.%d with the verbs %s: got the error %v", c.minor, c.verbs, err)
		}
	}
}
