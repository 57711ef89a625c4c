package controllers

import (
	"cmp"
	"fmt"
	"slices"
	"time"
	_ "time/tzdata" // for spec.timeZone on a machine without a time zone database

	"github.com/robfig/cron/v3"
)

// See: https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/

const tickAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp"

// runCronJob records a CronJob's finished Jobs, deletes those beyond the history limits, and starts the Job
// that is due.
func runCronJob(w *state, o *object) *Act {
	c := cronJob{w: w, o: o, jobs: w.controlled(o, jobKind)}
	return first(
		c.recordFinished(),
		c.trimHistory("Complete", number(3, o.spec, "successfulJobsHistoryLimit")),
		c.trimHistory("Failed", number(1, o.spec, "failedJobsHistoryLimit")),
		c.startJob(),
	)
}

// cronJob is a CronJob with its Jobs. A tick is a time that matches its schedule.
type cronJob struct {
	w    *state
	o    *object
	jobs []*object
}

// jobOf returns the Job for an item of status.active, or nil if the Job is gone.
func (c cronJob) jobOf(item any) *object {
	return c.w.find(jobKind, c.o.namespace, text(item, "name"))
}

// recordFinished removes the finished and the missing Jobs from status.active, and records the last success.
func (c cronJob) recordFinished() *Act {
	running := slices.DeleteFunc(slices.Clone(list(c.o.status, "active")), func(item any) bool {
		job := c.jobOf(item)
		return job == nil || finished(job)
	})
	status := fields{"active": running}
	lastSuccess := text(c.o.status, "lastSuccessfulTime")
	for _, job := range c.jobs {
		lastSuccess = max(lastSuccess, text(job.status, "completionTime"))
	}
	if lastSuccess != "" {
		status["lastSuccessfulTime"] = lastSuccess
	}
	return c.w.patchStatus(c.o, status)
}

// trimHistory deletes an old Job if more than limit Jobs have the condition.
func (c cronJob) trimHistory(condition string, limit int) *Act {
	jobs := slices.DeleteFunc(slices.Clone(c.jobs), func(job *object) bool { return !isTrue(job, condition) })
	slices.SortStableFunc(jobs, func(a, b *object) int {
		return cmp.Compare(text(a.status, "startTime"), text(b.status, "startTime"))
	})
	for _, job := range jobs[:max(0, len(jobs)-limit)] {
		if act := c.deleteJob(job); !job.deleting && c.w.isDue(act) { // a Job that must stay delays no new one
			return act
		}
	}
	return nil
}

func (c cronJob) deleteJob(job *object) *Act {
	return c.w.remove(job, fields{"propagationPolicy": "Background"})
}

// startJob applies the concurrency policy, creates the Job of the due tick, and then records that Job.
func (c cronJob) startJob() *Act {
	if c.o.deleting || yes(c.o.spec, "suspend") {
		return nil
	}
	tick := c.dueTick()
	name := fmt.Sprintf("%s-%d", c.o.name, tick.Unix()/60)
	running := list(c.o.status, "active")
	if tick.IsZero() || slices.ContainsFunc(running, func(item any) bool { return text(item, "name") == name }) {
		return nil
	}
	switch text(c.o.spec, "concurrencyPolicy") {
	case "Forbid":
		if len(running) > 0 {
			return nil
		}
	case "Replace":
		for _, item := range running {
			if job := c.jobOf(item); job != nil && !job.deleting {
				return c.deleteJob(job)
			}
		}
		running = nil
	}
	job := c.w.find(jobKind, c.o.namespace, name)
	if job == nil {
		return c.createJob(name, tick)
	}
	if !controls(c.o, job) {
		return nil
	}
	item := merged(job.identity(), fields{"apiVersion": "batch/v1", "kind": "Job", "namespace": job.namespace, "name": name})
	return c.w.patchStatus(c.o, fields{
		"active":           append(slices.Clone(running), item),
		"lastScheduleTime": tick.UTC().Format(time.RFC3339),
	})
}

func (c cronJob) createJob(name string, tick time.Time) *Act {
	job := childFrom(c.o, name, part(c.o.spec, "jobTemplate"))
	part(job, "metadata", "annotations")[tickAnnotation] = tick.Format(time.RFC3339)
	return c.w.create(jobKind, job)
}

// dueTick returns the latest tick that may still get a Job, in the CronJob's time zone, or else the zero time.
// Earlier ticks are skipped. It passes the next tick to Options.OnDeadline.
func (c cronJob) dueTick() (due time.Time) {
	zone, zoneErr := time.LoadLocation(text(c.o.spec, "timeZone")) // UTC by default
	schedule, scheduleErr := cron.ParseStandard(text(c.o.spec, "schedule"))
	last := cmp.Or(text(c.o.status, "lastScheduleTime"), text(c.o.metadata, "creationTimestamp"))
	after, timeErr := time.Parse(time.RFC3339, last)
	if err := cmp.Or(zoneErr, scheduleErr, timeErr); err != nil { // the API server has validated all three
		c.w.err = fmt.Errorf("the schedule of CronJob %s/%s: %w", c.o.namespace, c.o.name, err)
		return time.Time{}
	}
	now := c.w.options.Now
	if seconds := number(-1, c.o.spec, "startingDeadlineSeconds"); seconds >= 0 && now.Sub(after).Seconds() > float64(seconds) {
		after = now.Add(-time.Duration(seconds) * time.Second)
	}
	next := schedule.Next(after.In(zone)) // zero for a day that does not exist, such as 30 February
	for !next.IsZero() && !next.After(now) {
		due, next = next, schedule.Next(next)
	}
	if !next.IsZero() && c.w.options.OnDeadline != nil {
		c.w.options.OnDeadline(next)
	}
	return due
}
