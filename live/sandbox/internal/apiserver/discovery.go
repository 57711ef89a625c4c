package apiserver

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"

	apidiscovery "k8s.io/api/apidiscovery/v2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/version"
	genericapiserver "k8s.io/apiserver/pkg/server"
)

// discover serves /api and /apis for built-in and custom kinds, in place of the aggregator.
func discover(api *genericapiserver.GenericAPIServer, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var all http.Handler
		switch strings.TrimSuffix(r.URL.Path, "/") {
		case "/api":
			all = api.AggregatedLegacyDiscoveryGroupManager
		case "/apis":
			all = api.AggregatedDiscoveryGroupManager
		case "/version": // which the libraries do not know: it is stamped on Kubernetes' own programs
			w.Header().Set("Content-Type", "application/json")
			json.NewEncoder(w).Encode(version.Info{Major: "1", Minor: "36", GitVersion: "v" + Version, Platform: "linux/amd64"})
			return
		default:
			next.ServeHTTP(w, r)
			return
		}
		if strings.Contains(r.Header.Get("Accept"), "as=APIGroupDiscoveryList") {
			all.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if all == http.Handler(api.AggregatedLegacyDiscoveryGroupManager) {
			json.NewEncoder(w).Encode(metav1.APIVersions{TypeMeta: metav1.TypeMeta{Kind: "APIVersions"}, Versions: []string{"v1"}})
			return
		}
		json.NewEncoder(w).Encode(groups(all, r))
	})
}

// groups converts aggregated discovery to the legacy format.
func groups(all http.Handler, r *http.Request) *metav1.APIGroupList {
	inner := r.Clone(r.Context())
	inner.Header = http.Header{"Accept": {"application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"}}
	recorder := httptest.NewRecorder()
	all.ServeHTTP(recorder, inner)
	var found apidiscovery.APIGroupDiscoveryList
	json.Unmarshal(recorder.Body.Bytes(), &found)

	list := &metav1.APIGroupList{TypeMeta: metav1.TypeMeta{Kind: "APIGroupList", APIVersion: "v1"}, Groups: []metav1.APIGroup{}}
	for _, g := range found.Items {
		group := metav1.APIGroup{Name: g.Name}
		for _, v := range g.Versions {
			group.Versions = append(group.Versions, metav1.GroupVersionForDiscovery{GroupVersion: g.Name + "/" + v.Version, Version: v.Version})
		}
		if len(group.Versions) > 0 {
			group.PreferredVersion = group.Versions[0]
			list.Groups = append(list.Groups, group)
		}
	}
	return list
}
