package actions

import (
	"fmt"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/faults/proxy"
)

// rejectedWrite rejects a write with Fault.code (403, 429 or 500). It also rejects the later writes to the same
// kind and subresource, up to Fault.max_rejections in all, and for a short time after the controller is idle.
// It then goes on while a Pod starts or terminates, because that Pod's event would make up for a missing retry.
type rejectedWrite struct {
	base
	kind string
	// A rejected status update would cause the retry that a controller omits for its other write.
	subresource string
	left        uint32
	until       time.Time // zero until the controller has been idle
	limit       time.Time // the end of the wait for Pods
	awaitsPod   bool      // at the last idle point, so it still holds while the controller handles that Pod's event
}

// rejectionWhileIdle is that time. A timer that is left over from an earlier reconcile would otherwise make
// up for a retry that is missing.
const rejectionWhileIdle = 15 * time.Second

// rejectionWhilePodsChange is the longest time, for Pods that keep changing. It covers the replacement of two Pods
// in a row.
const rejectionWhilePodsChange = 75 * time.Second

var reasons = map[int32]metav1.StatusReason{
	http.StatusForbidden:           metav1.StatusReasonForbidden,
	http.StatusTooManyRequests:     metav1.StatusReasonTooManyRequests,
	http.StatusInternalServerError: metav1.StatusReasonInternalError,
}

var rejectionMessages = map[int32]string{
	http.StatusForbidden:           "%s is forbidden: an admission policy has denied the request",
	http.StatusTooManyRequests:     "%s: too many requests, please try again later",
	http.StatusInternalServerError: "%s: an error on the server has prevented the request from succeeding",
}

func (a *rejectedWrite) inject(w *proxy.Write) {
	a.kind, a.subresource = w.GroupKind(), w.Subresource
	a.left = max(1, a.fault.MaxRejections)
}

func (a *rejectedWrite) beforeWrite(w *proxy.Write) {
	isSameResource := w.GroupKind() == a.kind && w.Subresource == a.subresource && !w.IsLock
	if a.left == 0 || a.hasExpired() || !isSameResource {
		return
	}
	a.left--
	w.Faulted, w.Code = true, int32(a.fault.Code)
	subject := fmt.Sprintf("%s %q", w.Resource, w.Name)
	w.Error = proxy.APIError(w.Code, reasons[w.Code], fmt.Sprintf(rejectionMessages[w.Code], subject))
}

func (a *rejectedWrite) hasExpired() bool {
	end := a.until
	if a.awaitsPod {
		end = a.limit
	}
	return !end.IsZero() && !a.World.Now().Before(end)
}

func (a *rejectedWrite) afterShortTimers() {
	if a.hasExpired() {
		a.left = 0 // a later Pod must not bring the fault back
	}
	if a.left == 0 {
		return
	}
	a.awaitsPod = a.BuiltIn.IsPending() || a.BuiltIn.AwaitsPod()
	if !a.until.IsZero() {
		return
	}
	now := a.World.Now()
	a.until, a.limit = now, now
	if !a.Replicas.IsDown() { // a controller that exits on any error must not be taken to be in a crash loop
		a.until = now.Add(min(rejectionWhileIdle, a.Horizon/4))
		a.limit = now.Add(min(rejectionWhilePodsChange, a.Horizon/4))
	}
	a.Disturb()
}
