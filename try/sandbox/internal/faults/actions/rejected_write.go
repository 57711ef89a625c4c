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
// With Fault.outlasts_pods, it then goes on while a Pod starts or terminates, because that Pod's event would make up
// for a missing retry.
type rejectedWrite struct {
	writeFault
	kind string // empty before the trigger, and once the fault is over
	// A rejected status update would cause the retry that a controller omits for its other write.
	subresource string
	rejections  uint32
	// The rejections since the last idle point have the same limit, because no Pod can start while a controller
	// retries without a pause.
	sinceIdle uint32
	until     time.Time // zero until the controller has been idle
	limit     time.Time // the end of the wait for Pods
	last      time.Time // of the latest rejection
	awaitsPod bool      // at the last idle point, so it still holds while the controller handles that Pod's event
}

// rejectionWhileIdle is that time. A timer that is left over from an earlier reconcile would otherwise make
// up for a retry that is missing.
const rejectionWhileIdle = 15 * time.Second

// rejectionWhilePodsChange is the longest time, for Pods that keep changing. It covers the replacement of two Pods
// in a row.
const rejectionWhilePodsChange = 75 * time.Second

// backOff returns how long a correct controller waits after this many failures in a row. It is the default of
// client-go's work queue.
func backOff(failures uint32) time.Duration {
	return 5 * time.Millisecond << (min(max(failures, 1), 30) - 1)
}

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

func (a *rejectedWrite) inject(w *proxy.Write) { a.kind, a.subresource = w.GroupKind(), w.Subresource }

func (a *rejectedWrite) endsWithProcess() bool { return true }

func (a *rejectedWrite) hasFired() bool { return a.rejections > 0 }

func (a *rejectedWrite) maxRejections() uint32 { return max(1, a.fault.MaxRejections) }

func (a *rejectedWrite) beforeWrite(w *proxy.Write) {
	isSameResource := a.kind != "" && w.GroupKind() == a.kind && w.Subresource == a.subresource && !w.IsLock
	if !isSameResource || w.Error != nil || !a.lasts() || a.sinceIdle == a.maxRejections() {
		return
	}
	a.rejections++
	a.sinceIdle++
	a.last = a.World.Now()
	w.Faulted, w.Code = true, int32(a.fault.Code)
	subject := fmt.Sprintf("%s %q", w.Resource, w.Name)
	w.Error = proxy.APIError(w.Code, reasons[w.Code], fmt.Sprintf(rejectionMessages[w.Code], subject))
}

func (a *rejectedWrite) lasts() bool {
	now := a.World.Now()
	isWithinUsualTime := a.rejections < a.maxRejections() && (a.until.IsZero() || now.Before(a.until))
	// Each event of a Pod causes another attempt, which doubles the back-off. The retry must stay within the horizon.
	leavesTimeToRetry := backOff(a.rejections+1) <= a.Horizon/2
	return isWithinUsualTime || (a.awaitsPod && now.Before(a.limit) && leavesTimeToRetry)
}

// The back-off after the usual number of rejections is too short to need an excuse.
func (a *rejectedWrite) excusesDelay() bool {
	return a.rejections > a.maxRejections() && a.World.Now().Before(a.last.Add(backOff(a.rejections)))
}

func (a *rejectedWrite) afterShortTimers() {
	isFirstIdlePoint := a.until.IsZero()
	if !isFirstIdlePoint && !a.lasts() {
		a.kind = "" // a later Pod must not bring the fault back
	}
	if a.kind == "" {
		return
	}
	a.sinceIdle = 0
	a.awaitsPod = a.fault.OutlastsPods && (a.BuiltIn.IsPending() || a.BuiltIn.AwaitsPod())
	if !isFirstIdlePoint {
		return
	}
	now := a.World.Now()
	a.until, a.limit = now, now
	if !a.Replicas.IsDown() { // a controller that exits on any error must not be taken to be in a crash loop
		a.until = now.Add(min(rejectionWhileIdle, a.Horizon/4))
		a.limit = now.Add(min(rejectionWhilePodsChange, a.Horizon/4))
	}
	if a.lasts() {
		a.Disturb()
	}
}
