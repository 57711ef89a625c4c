package proxy

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"reflect"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/client-go/kubernetes/scheme"
)

// wouldChange predicts with a server-side dry run whether a write would change the stored state.
// The host must be locked, so that no other write intervenes.
func (s *Session) wouldChange(q *http.Request, info *apirequest.RequestInfo, body []byte) bool {
	dry, err := asDryRun(q, body)
	if err != nil {
		return false
	}
	response := s.forward(dry)
	if response.Code >= http.StatusMultipleChoices {
		return false
	}
	if info.Verb == "create" || response.Code == http.StatusCreated {
		return true
	}
	if info.Verb == "deletecollection" {
		var list metav1.PartialObjectMetadataList
		return json.Unmarshal(response.Body.Bytes(), &list) == nil &&
			slices.ContainsFunc(list.Items, func(o metav1.PartialObjectMetadata) bool { return o.DeletionTimestamp == nil })
	}
	// The controller may lack the permission to get the object.
	_, stored, err := s.proxy.Server.Request(http.MethodGet, q.URL.Path, "", nil)
	var before, after unstructured.Unstructured
	if err != nil || before.UnmarshalJSON(stored) != nil || after.UnmarshalJSON(response.Body.Bytes()) != nil {
		return false
	}
	if info.Verb == "delete" && before.GetDeletionTimestamp() == nil {
		return true
	}
	after.SetResourceVersion(before.GetResourceVersion())
	return !reflect.DeepEqual(before, after)
}

// asDryRun returns a copy of a write that stores nothing and asks for uncompressed JSON.
func asDryRun(q *http.Request, body []byte) (*http.Request, error) {
	dry := withQuery(q.WithContext(context.WithoutCancel(q.Context())), map[string]string{"dryRun": metav1.DryRunAll})
	accept(dry, "application/json")
	if q.Method == http.MethodDelete && len(body) > 0 { // the API server then ignores options in the query
		options, err := deleteOptionsIn(body)
		if err != nil {
			return nil, err
		}
		options.TypeMeta, options.DryRun = metav1.TypeMeta{}, []string{metav1.DryRunAll}
		if body, err = json.Marshal(options); err != nil {
			return nil, err
		}
		dry.Header.Set("Content-Type", "application/json")
	}
	dry.Body, dry.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return dry, nil
}

// deleteOptionsIn decodes a JSON or protobuf request body.
func deleteOptionsIn(body []byte) (*metav1.DeleteOptions, error) {
	options := &metav1.DeleteOptions{}
	if json.Unmarshal(body, options) == nil {
		return options, nil
	}
	_, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, options)
	return options, err
}
