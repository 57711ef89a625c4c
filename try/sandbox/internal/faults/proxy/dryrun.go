package proxy

import (
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"
)

// wouldChange predicts with a server-side dry run whether a write would change the stored state.
func (s *Session) wouldChange(q *request) bool {
	info := q.info
	dry, err := asDryRun(q)
	if err != nil {
		return false
	}
	response := s.Upstream.Do(dry.upstream())
	if response.Code >= http.StatusMultipleChoices {
		return false
	}
	if info.Verb == "create" || response.Code == http.StatusCreated {
		return true
	}
	if info.Verb == "deletecollection" {
		var list metav1.PartialObjectMetadataList
		isLive := func(o metav1.PartialObjectMetadata) bool { return o.DeletionTimestamp == nil }
		return json.Unmarshal(response.Body, &list) == nil && slices.ContainsFunc(list.Items, isLive)
	}
	// The controller may lack the permission to get the object.
	_, stored, err := s.Upstream.Admin(http.MethodGet, q.URL.Path, "", nil)
	var before, after unstructured.Unstructured
	if err != nil || before.UnmarshalJSON(stored) != nil || after.UnmarshalJSON(response.Body) != nil {
		return false
	}
	if info.Verb == "delete" && before.GetDeletionTimestamp() == nil {
		return true
	}
	after.SetResourceVersion(before.GetResourceVersion())
	return !reflect.DeepEqual(before, after)
}

// asDryRun returns a copy of a write that stores nothing and asks for JSON.
func asDryRun(q *request) (*request, error) {
	dry := q.withQuery(map[string]string{"dryRun": metav1.DryRunAll})
	dry.Header.Set("Accept", "application/json")
	if q.Method == http.MethodDelete && len(q.Payload) > 0 { // the API server then ignores options in the query
		options, err := deleteOptionsIn(q.Payload)
		if err != nil {
			return nil, fmt.Errorf("decoding DeleteOptions: %w", err)
		}
		options.TypeMeta = metav1.TypeMeta{}
		options.DryRun = []string{metav1.DryRunAll}
		dry.Payload = jsonOf(options)
		dry.Header.Set("Content-Type", "application/json")
	}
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
