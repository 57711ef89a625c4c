package apiserver

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"stopgap.dev/sandbox/internal/cluster/storage"
)

// Placeholders for evictOwnWrites. The CRD has no accepted names, so the naming controller reads it.
const (
	quotaPlaceholder     = `{"apiVersion":"v1","kind":"ResourceQuota","metadata":{"namespace":%q,"name":%q}}`
	namespacePlaceholder = `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":%q}}`
	crdPlaceholder       = `{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":%q},
"spec":{"group":%q,"scope":"Cluster","names":{"plural":%q,"kind":"Placeholder"},"versions":[{"name":"v1","storage":true}]}}`
)

// evictOwnWrites empties the caches in which the quota plugin and the CRD naming controller keep
// their own updates. Both prefer a cached object until they read one with a higher resourceVersion,
// so after a restore they would count removed objects, and find a removed CRD's names taken.
// It shows them such objects, and leaves the storage in an arbitrary state.
func (s *Server) evictOwnWrites() error {
	before, revision := s.Storage.Contents()
	scratch := maps.Clone(before)
	put := func(key, format string, values ...any) {
		scratch[key] = &mvccpb.KeyValue{Key: []byte(key), Value: fmt.Appendf(nil, format, values...), ModRevision: storage.FirstInternalRevision}
	}
	var namespaces []string
	written, _ := s.Storage.ChangesAfter(0)
	for key := range written {
		if rest, ok := strings.CutPrefix(key, Prefix+"resourcequotas/"); ok {
			namespace, name, _ := strings.Cut(rest, "/")
			namespaces = append(namespaces, namespace)
			put(key, quotaPlaceholder, namespace, name)
			put(Prefix+"namespaces/"+namespace, namespacePlaceholder, namespace)
		} else if name, ok := strings.CutPrefix(key, crdPrefix); ok {
			plural, group, _ := strings.Cut(name, ".")
			put(key, crdPlaceholder, name, group, plural)
		}
	}
	if maps.Equal(scratch, before) {
		return nil
	}
	if len(namespaces) > 0 { // the quota plugin runs last, so no other may reject the request
		maps.DeleteFunc(scratch, func(key string, _ *mvccpb.KeyValue) bool {
			return slices.Contains(admissionResources, ResourceOfKey(key))
		})
	}
	s.Storage.Reset(scratch, revision)
	if err := s.syncSince(before); err != nil {
		return err
	}
	return s.readQuotas(namespaces)
}

// readQuotas makes the quota plugin read the namespaces' quotas.
func (s *Server) readQuotas(namespaces []string) error {
	for _, namespace := range namespaces {
		path := "/api/v1/namespaces/" + namespace + "/configmaps?dryRun=All"
		code, response, err := s.Request(http.MethodPost, path, "application/json", []byte(`{"metadata":{"generateName":"probe-"}}`))
		if err != nil {
			return err
		}
		if code != http.StatusCreated {
			return fmt.Errorf("resetting the quotas of namespace %s: %s", namespace, ErrorMessage(response))
		}
	}
	return nil
}
