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
	// AfterWrite follows a write that was performed and recorded, before the response.
	AfterWrite(*Write)
}

// Write is one write of the controller while it is being served. The target is marked as Faulted. An Interceptor
// that fails further writes must set their Faulted and Code, so that reports blame the fault for those errors.
type Write struct {
	*protocol.WriteRecord
	Resource string // such as "configmaps"
	IsLock   bool   // it is addressed to a leader election lock
	// IsTarget is set from the moment of Config.Trigger on, if this is its write. A write that changes nothing is
	// never the target.
	IsTarget bool
	// Error, if set by the Interceptor, replaces the response.
	Error *metav1.Status

	exchange    *lockstep.Exchange
	wouldChange func() bool
	matches     bool // it counts as an occurrence of the target if it changes the state
}

// GroupKind returns "apps/StatefulSet", or "/Pod" for the core group.
func (w *Write) GroupKind() string { return w.Group + "/" + w.Kind }

// Timeout is the API server's error for a write whose outcome is unknown. Closing the connection
// would not do: some HTTP libraries then repeat the request without reporting an error.
func Timeout() *metav1.Status {
	return APIError(http.StatusGatewayTimeout, metav1.StatusReasonTimeout, "Timeout: request did not complete within the allotted timeout")
}
