package proxy

import (
	"mime"
	"net/http"
	"slices"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
)

// inapplicablePatch is the API server's whole message for a JSON patch that does not fit the stored object.
var inapplicablePatch = apierrors.NewGenericServerResponse(http.StatusUnprocessableEntity, "", schema.GroupResource{}, "", "", 0, false).Error()

// judgedCode returns the code by which a response is recorded. A JSON patch whose `test` fails gets the code of an
// invalid object, but has only missed its precondition. It counts as a conflict.
func (q *request) judgedCode(result *response) int {
	if result.Code != http.StatusUnprocessableEntity {
		return result.Code
	}
	mediaType, _, _ := mime.ParseMediaType(q.Header.Get("Content-Type"))
	if types.PatchType(mediaType) != types.JSONPatchType || apiserver.ErrorMessage(result.Body) != inapplicablePatch {
		return result.Code
	}
	operations, _ := jsonpatch.DecodePatch(q.Payload)
	if slices.ContainsFunc(operations, func(one jsonpatch.Operation) bool { return one.Kind() == "test" }) {
		return http.StatusConflict
	}
	return result.Code
}
