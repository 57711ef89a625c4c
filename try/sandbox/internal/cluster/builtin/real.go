package builtin

import (
	"net/http"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/manager"
	"stopgap.dev/sandbox/internal/observe/health"
)

// These methods perform the writes of the real kube-controller-manager. Without Config.Manager, they do nothing.

// StartManager starts kube-controller-manager. Call it in each World before the built-in controllers act.
func (c *Cluster) StartManager() error {
	if c.config.Manager == nil {
		return nil
	}
	return c.config.Manager.Start()
}

// HasManager reports whether the real kube-controller-manager runs.
func (c *Cluster) HasManager() bool { return c.config.Manager != nil }

func (c *Cluster) realWrites() ([]*manager.Write, error) {
	if c.config.Manager == nil {
		return nil, nil
	}
	return c.config.Manager.Pending()
}

func (c *Cluster) awaitsManager() bool { return c.config.Manager != nil && c.config.Manager.MayReact() }

// stepReal performs and records the oldest write of kube-controller-manager. It returns nil if there is none.
func (r *Run) stepReal() *controllers.Act {
	if r.config.IsHeld() {
		return nil
	}
	writes, err := r.cluster.realWrites()
	if !r.check(err) {
		return nil
	}
	for _, write := range writes {
		obstacle := r.livelockAt(write.Act)
		if obstacle == "" {
			r.performReal(write)
			return write.Act
		}
		r.noteRealRejection(write.Act, obstacle)
	}
	return nil
}

// noteRealRejection only describes the failure, because kube-controller-manager has its own back-off.
func (r *Run) noteRealRejection(act *controllers.Act, message string) {
	r.realRejections.suspend(act, refusal{write: health.RejectedWrite(act, message)})
	r.publishBlockedWrites()
}

func (r *Run) performReal(write *manager.Write) {
	response := r.cluster.config.Manager.Perform(write)
	w := recordOf(write.Act, response.Code)
	w.GenerateName = write.GenerateName
	if response.Code >= http.StatusBadRequest {
		w.Message = apiserver.ErrorMessage(response.Body)
		if isRoutine := response.Code == http.StatusConflict || response.Code == http.StatusNotFound; !isRoutine {
			r.noteRealRejection(write.Act, w.Message)
		}
	} else {
		delete(r.realRejections, write.Act.Key())
		r.publishBlockedWrites()
	}
	r.record(w)
	if w.Changed {
		r.livelocks.performed(write.Act)
	}
	r.config.AfterWrite(w)
}
