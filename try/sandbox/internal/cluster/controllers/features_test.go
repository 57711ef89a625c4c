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
		{
			apiVersion: "autoscaling/v2", kind: "HorizontalPodAutoscaler",
			want: "HorizontalPodAutoscaler",
		},
		{apiVersion: "autoscaling/v2", kind: "HorizontalPodAutoscaler", hasManager: true},
		{apiVersion: "v1", kind: "ResourceQuota", want: "ResourceQuota"},
		{apiVersion: "v1", kind: "ConfigMap", content: "data: {a: b}"},
		{apiVersion: "example.dev/v1", kind: "Job", content: "spec: {future: 1}"},
		{
			apiVersion: "batch/v1", kind: "Job",
			content: "spec: {future: 1, backoffLimitPerIndex: 0}",
			want:    "Job spec.backoffLimitPerIndex, Job spec.future",
		},
		{
			apiVersion: "v1", kind: "PersistentVolume",
			content: "spec: {persistentVolumeReclaimPolicy: Recycle}",
			want:    "PersistentVolume spec.persistentVolumeReclaimPolicy",
		},
		{
			apiVersion: "v1", kind: "PersistentVolume",
			content: "spec: {persistentVolumeReclaimPolicy: Retain}",
		},
		{
			apiVersion: "apps/v1", kind: "StatefulSet",
			content: "spec: {ordinals: {start: 1, step: 2}}",
			want:    "StatefulSet spec.ordinals.step",
		},
		{apiVersion: "apps/v1", kind: "StatefulSet", content: "spec: {updateStrategy: {rollingUpdate: {maxUnavailable: 1}}}"},
		{
			apiVersion: "apps/v1", kind: "StatefulSet",
			content: "spec: {updateStrategy: {rollingUpdate: {maxUnavailable: 2}}}",
			want:    "StatefulSet spec.updateStrategy.rollingUpdate.maxUnavailable",
		},
		{apiVersion: "admissionregistration.k8s.io/v1", kind: "MutatingAdmissionPolicy"},
		{
			apiVersion: "apps/v1", kind: "DaemonSet",
			content: "spec: {template: {spec: {nodeSelector: {a: b}}}}",
			want:    "DaemonSet spec.template.spec.nodeSelector",
		},
		{
			apiVersion: "v1", kind: "Pod",
			content: "spec: {nodeName: gone}",
			want:    "Pod on a missing Node",
		},
		{
			apiVersion: "v1", kind: "Pod",
			content: `spec: {containers: [{name: a, image: new}]}, status: {phase: Running,
				conditions: [{type: Ready, status: 'True'}], containerStatuses: [{name: a, image: old, containerID: a}]}`,
			want: "Pod change in place that restarts a stub or a real container",
		},
		{
			apiVersion: "v1", kind: "Endpoints",
			content: "subsets: [{}]",
			want:    "Endpoints mirroring",
		},
		{
			apiVersion: "v1", kind: "PersistentVolumeClaim", hasManager: true,
			content: "spec: {dataSource: {name: a}}",
			want:    "PersistentVolumeClaim spec.dataSource",
		},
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
			t.Errorf("missing features of %s %s {%s} (hasManager: %v): got %q, want %q",
				test.apiVersion, test.kind, test.content, test.hasManager, got, test.want)
		}
	}
}
