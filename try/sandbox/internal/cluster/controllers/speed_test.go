package controllers

import (
	"fmt"
	"testing"
)

// BenchmarkNext uses a converged cluster of 300 objects, where every actor scans everything.
func BenchmarkNext(b *testing.B) {
	s := newStore(&testing.T{}, web)
	s.apply(database)
	for i := range 6 {
		s.apply(fmt.Sprintf(`
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db%d, namespace: default}
spec:
  replicas: 9
  selector: {matchLabels: {app: db%d}}
  volumeClaimTemplates:
  - {metadata: {name: data}, spec: {resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: db%d}}
    spec: {containers: [{name: db, image: db}]}`, i, i, i))
	}
	for i := range 100 {
		s.apply(owned(fmt.Sprint("map-", i), "default", ""))
	}
	s.settle()
	objects := s.all()
	b.ReportMetric(float64(len(objects)), "objects")
	for b.Loop() {
		if act, err := Next(objects, s.options); act != nil || err != nil {
			b.Fatalf("Next in a converged cluster: got %v and error %v, want neither", act, err)
		}
	}
}
