package controllers

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestOnlyMissingFeaturesAreReported(t *testing.T) {
	for _, test := range []struct {
		apiVersion, kind, content string
		hasManager                bool
		want                      string
	}{
		{"autoscaling/v2", "HorizontalPodAutoscaler", "", false, "HorizontalPodAutoscaler"},
		{"autoscaling/v2", "HorizontalPodAutoscaler", "", true, ""},
		{"v1", "ResourceQuota", "", false, "ResourceQuota"},
		{"v1", "ConfigMap", "data: {a: b}", false, ""},
		{"example.dev/v1", "Job", "spec: {future: 1}", false, ""},
		{"batch/v1", "Job", "spec: {future: 1, backoffLimitPerIndex: 0}", false, "Job spec.backoffLimitPerIndex, Job spec.future"},
		{"v1", "PersistentVolume", "spec: {persistentVolumeReclaimPolicy: Recycle}", false, "PersistentVolume spec.persistentVolumeReclaimPolicy"},
		{"v1", "PersistentVolume", "spec: {persistentVolumeReclaimPolicy: Retain}", false, ""},
		{"apps/v1", "StatefulSet", "spec: {ordinals: {start: 1, step: 2}}", false, "StatefulSet spec.ordinals.step"},
		{"apps/v1", "DaemonSet", "spec: {template: {spec: {nodeSelector: {a: b}}}}", false, "DaemonSet spec.template.spec.nodeSelector"},
		{"v1", "Pod", "spec: {nodeName: gone}", false, "Pod on a missing Node"},
		{"v1", "Endpoints", "subsets: [{}]", false, "Endpoints mirroring"},
		{"v1", "PersistentVolumeClaim", "spec: {dataSource: {name: a}}", true, "PersistentVolumeClaim spec.dataSource"},
	} {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte("{"+test.content+"}"), &o.Object); err != nil {
			t.Fatal(err)
		}
		o.SetAPIVersion(test.apiVersion)
		o.SetKind(test.kind)
		missing := MissingFeatures{}
		missing.AddIdleCluster([]*unstructured.Unstructured{o}, begin)
		var names []string
		for _, feature := range missing.Sorted(test.hasManager) {
			names = append(names, feature.Name)
		}
		if got := strings.Join(names, ", "); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
