package proxy

import (
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/protocol"
)

// Interceptor injects faults into the controller's writes, commands and calls.
type Interceptor interface {
	// BeforeWrite precedes the write. If it sets Write.Error, the write is not performed.
	BeforeWrite(*Write)
	// LosesRequest reports whether BeforeWrite would lose the request of a command. It has no effect.
	LosesRequest(*Write) bool
	// BeforeRecord follows a write that was performed, once its effect is known. It may set Faulted.
	BeforeRecord(*Write)
	// AfterWrite follows a write that was performed and recorded, before the response.
	AfterWrite(*Write)
}

// Write is one write of the controller while it is being served. An Interceptor that fails writes must set their
// Faulted and Code, so that reports blame the fault for those errors.
type Write struct {
	*protocol.WriteRecord
	Resource string // such as "configmaps"
	IsLock   bool   // it is addressed to a leader election lock
	// Error, if set by the Interceptor, replaces the response.
	Error *metav1.Status

	exchange    *lockstep.Exchange
	wouldChange func() bool
}

// WouldChange predicts in BeforeWrite whether the write changes anything. The controller's webhooks may run.
func (w *Write) WouldChange() bool { return w.wouldChange() }

// GroupKind returns "apps/StatefulSet", or "/Pod" for the core group.
func (w *Write) GroupKind() string { return w.Group + "/" + w.Kind }

// Timeout is the API server's error for a write whose outcome is unknown. Closing the connection
// would not do: some HTTP libraries then repeat the request without reporting an error.
func Timeout() *metav1.Status {
	return APIError(http.StatusGatewayTimeout, metav1.StatusReasonTimeout, "Timeout: request did not complete within the allotted timeout")
}
