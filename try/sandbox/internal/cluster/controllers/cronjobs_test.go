package controllers

import (
	"slices"
	"testing"
	"time"
)

func TestACronJobWaitsForItsNextTick(t *testing.T) {
	s := newStore(t, `{apiVersion: batch/v1, kind: CronJob, metadata: {name: c, namespace: default}, spec: {schedule: "*/5 * * * *",
		jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: c}]}}}}}}`)
	var deadline time.Time
	s.options.OnDeadline = func(at time.Time) { deadline = at }
	var counts []int
	for range 5 {
		s.settle()
		if wait := deadline.Sub(s.options.Now); wait != 5*time.Minute {
			t.Fatalf("the next tick is in %v", wait)
		}
		counts = append(counts, len(s.keys("Job/")))
		s.options.Now = deadline
	}
	if !slices.Equal(counts, []int{0, 1, 2, 3, 3}) {
		t.Errorf("the numbers of Jobs are %v", counts)
	}
}
