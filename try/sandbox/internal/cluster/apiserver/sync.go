package apiserver

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/process"
)

// Resources, as in ResourceOfKey, that kube-apiserver reads from informers to serve requests.
var (
	policyResources = []string{
		"validatingadmissionpolicies", "validatingadmissionpolicybindings", "mutatingadmissionpolicies", "mutatingadmissionpolicybindings",
	}
	admissionResources = append([]string{"mutatingwebhookconfigurations", "validatingwebhookconfigurations"}, policyResources...)
	cachedResources    = append([]string{
		"apiextensions.k8s.io", "clusterrolebindings", "clusterroles", "ingressclasses", "limitranges", "namespaces", "priorityclasses",
		"resourcequotas", "rolebindings", "roles", "runtimeclasses", "serviceaccounts", "storageclasses",
		"minions", // Nodes, against which a new server checks the resize of a Pod
	}, admissionResources...)
)

// policyRefresh exceeds the period at which kube-apiserver compiles changed admission policies.
const policyRefresh = 1100 * time.Millisecond

// ResourceOfKey returns the first segment of a storage key after Prefix: the resource for most
// built-in kinds, and otherwise the API group.
func ResourceOfKey(key string) string {
	resource, _, _ := strings.Cut(strings.TrimPrefix(key, Prefix), "/")
	return resource
}

// AffectsRequests reports whether the object at a storage key takes part in admission, authorization
// or discovery.
func AffectsRequests(key string) bool { return slices.Contains(cachedResources, ResourceOfKey(key)) }

// IsPolicy reports whether a storage key holds an admission policy, whose parameters may be any object.
func IsPolicy(key string) bool { return slices.Contains(policyResources, ResourceOfKey(key)) }

func anyOf(resources, keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(resources, ResourceOfKey(key)) })
}

// Sync waits until kube-apiserver has processed all storage changes. No client may be active. It
// fails if the server has exited or stays busy for a minute.
func (s *Server) Sync() error { return s.awaitIdle(time.Minute) }

// SyncKeys lets writes to storage keys take effect on admission, authorization and discovery, so
// that the next request does not race with them. It gives up if clients keep the server busy.
func (s *Server) SyncKeys(keys []string) {
	if s.synced.Load() == s.Storage.Revision() || !anyOf(cachedResources, keys) {
		return
	}
	if anyOf(policyResources, keys) {
		time.Sleep(policyRefresh)
	}
	s.awaitIdle(10 * time.Second)
	s.synced.Store(s.Storage.Revision())
}

// awaitIdle waits for a moment at which no thread of kube-apiserver or of this process has work.
// The server does not expose its informers' progress, but no timer lies between an open watch
// and their handlers, so an undelivered event keeps some thread runnable. A timer does precede the
// reopening of a watch, so the storage must also confirm that no event awaits one.
func (s *Server) awaitIdle(timeout time.Duration) error {
	for began := time.Now(); time.Since(began) < timeout; {
		activity := s.Storage.WatchActivity()
		before, asleep := threadsOf(s.PID())
		if before == "" && asleep {
			return fmt.Errorf("kube-apiserver has exited")
		}
		if _, isWrapperAsleep := threadsOf(s.child); asleep && isWrapperAsleep && isSelfIdle() {
			if after, _ := threadsOf(s.PID()); after == before && s.Storage.Acknowledge(activity) {
				return nil
			}
		}
		// Sleeping lets this process's goroutines run, even if it has only one CPU.
		time.Sleep(min(100*time.Microsecond+time.Since(began)/8, 10*time.Millisecond))
	}
	return fmt.Errorf("kube-apiserver has not finished handling the stored changes after %v", timeout)
}

// pollers returns the descriptors of this process's network poller.
var pollers = sync.OnceValue(func() (all []unix.PollFd) {
	for fd, name := range process.OpenFiles(os.Getpid()) {
		if name == "anon_inode:[eventpoll]" {
			all = append(all, unix.PollFd{Fd: int32(fd), Events: unix.POLLIN})
		}
	}
	return all
})

// isSelfIdle reports whether only the calling goroutine has work. Work moves from the network poller
// through a thread to a goroutine, so it checks in that order.
func isSelfIdle() bool {
	if ready, _ := unix.Poll(slices.Clone(pollers()), 0); ready != 0 {
		return false
	}
	_, asleep := threadsOf(os.Getpid())
	goroutines := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/running:goroutines"}}
	metrics.Read(goroutines)
	return asleep && goroutines[0].Value.Uint64() == 0 && goroutines[1].Value.Uint64() <= 1
}

// threadsOf reports whether all threads of a process, except the calling one, are asleep. If so,
// usage is a text that changes whenever one of them runs, and is empty if the process is gone.
func threadsOf(pid int) (usage string, asleep bool) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	dir, self := fmt.Sprintf("/proc/%d/task/", pid), strconv.Itoa(syscall.Gettid())
	threads, _ := os.ReadDir(dir)
	buffer := make([]byte, 256)
	for _, thread := range threads {
		if thread.Name() == self {
			continue
		}
		stat := readStart(dir+thread.Name()+"/stat", buffer)
		if !bytes.HasPrefix(stat[bytes.LastIndexByte(stat, ')')+1:], []byte(" S")) {
			return "", false
		}
		usage += thread.Name() + " " + string(readStart(dir+thread.Name()+"/schedstat", buffer))
	}
	return usage, true
}

// readStart returns the start of a file, or nothing. It makes half the system calls of os.ReadFile.
func readStart(path string, buffer []byte) []byte {
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer syscall.Close(fd)
	n, _ := syscall.Read(fd, buffer)
	return buffer[:max(n, 0)]
}
