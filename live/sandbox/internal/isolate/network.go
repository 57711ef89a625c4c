package isolate

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// Network is an additional network namespace with only a loopback interface.
type Network struct {
	Thread chan func() // functions sent here run on a thread inside the namespace
}

// NewNetwork creates a namespace that lasts until this process exits. It needs CAP_SYS_ADMIN.
func NewNetwork() (*Network, error) {
	n := &Network{Thread: make(chan func())}
	ready := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: no other goroutine may run in this namespace
		err := unix.Unshare(unix.CLONE_NEWNET)
		if err == nil {
			err = raiseLoopback()
		}
		ready <- err
		for f := range n.Thread {
			f()
		}
	}()
	return n, <-ready
}
