package builtin

import (
	"encoding/json"
	"fmt"
	"net/http"

	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/controllers"
)

// GrantPermissions lets the users of the built-in controllers make any request. Call it once for a new server. The group
// system:masters would do the same, but admission would see it, and policies often exempt it.
func GrantPermissions(server *apiserver.Server) error {
	const binding = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/cluster-admin"
	var patch []map[string]any
	for _, subject := range controllers.Subjects() {
		patch = append(patch, map[string]any{"op": "add", "path": "/subjects/-", "value": subject})
	}
	body, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	code, response, err := server.Request(http.MethodPatch, binding+"?fieldManager=stopgap", string(types.JSONPatchType), body)
	if err == nil && code != http.StatusOK {
		return fmt.Errorf("authorizing the built-in controllers: %s", apiserver.ErrorMessage(response))
	}
	return err
}
