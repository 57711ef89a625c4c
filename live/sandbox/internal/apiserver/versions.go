package apiserver

import (
	"context"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apiserver/pkg/storage"
)

// Versions preserves resourceVersions across snapshot restores.
//
// A resourceVersion is normally the etcd revision, which only grows. Many controllers record the
// version of a Secret or ConfigMap to detect changes, so a restore would look like an update to
// every object. Each restore therefore starts an epoch, in which restored objects show their old
// versions and new writes count up from the snapshot's version.
type Versions struct {
	storage.APIObjectVersioner
	mu     sync.RWMutex
	epochs []epoch
}

type epoch struct {
	revision uint64 // the etcd revision of the restore
	shown    uint64 // the snapshot's resourceVersion
	objects  map[types.UID]uint64
}

// Restore starts an epoch at an etcd revision. shown is the snapshot's resourceVersion, and objects
// maps the UID of each rewritten object to its original resourceVersion.
func (v *Versions) Restore(revision, shown uint64, objects map[types.UID]uint64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if last := len(v.epochs) - 1; last >= 0 && v.epochs[last].revision == revision { // nothing had changed, so nothing was written
		v.epochs[last].shown = shown
		return
	}
	v.epochs = append(v.epochs, epoch{revision, shown, objects})
}

// Shown returns the resourceVersion for an etcd revision. uid may be empty.
func (v *Versions) Shown(revision uint64, uid types.UID) uint64 {
	v.mu.RLock()
	defer v.mu.RUnlock()
	for i := len(v.epochs) - 1; i >= 0; i-- {
		e := v.epochs[i]
		if revision < e.revision {
			continue
		}
		if version, ok := e.objects[uid]; ok && revision == e.revision {
			return version
		}
		return e.shown + revision - e.revision
	}
	return revision
}

// revision is the one of etcd that is meant by the version of a list or an event.
func (v *Versions) revision(shown uint64) uint64 {
	v.mu.RLock()
	defer v.mu.RUnlock()
	for i := len(v.epochs) - 1; i >= 0; i-- {
		if e := v.epochs[i]; shown >= e.shown {
			return e.revision + shown - e.shown
		}
	}
	return shown
}

// UpdateObject implements storage.Versioner.
func (v *Versions) UpdateObject(object runtime.Object, revision uint64) error {
	if revision == 0 {
		return v.APIObjectVersioner.UpdateObject(object, 0)
	}
	accessor, err := meta.Accessor(object)
	if err != nil {
		return err
	}
	return v.APIObjectVersioner.UpdateObject(object, v.Shown(revision, accessor.GetUID()))
}

// UpdateList implements storage.Versioner.
func (v *Versions) UpdateList(list runtime.Object, revision uint64, next string, remaining *int64) error {
	return v.APIObjectVersioner.UpdateList(list, v.Shown(revision, ""), next, remaining)
}

// ParseResourceVersion implements storage.Versioner.
func (v *Versions) ParseResourceVersion(version string) (uint64, error) {
	shown, err := v.APIObjectVersioner.ParseResourceVersion(version)
	if err != nil || shown == 0 {
		return shown, err
	}
	return v.revision(shown), nil
}

// IsPast reports whether a watch from this resourceVersion has events to catch up on.
func (s *Server) IsPast(version string) bool {
	revision, err := s.Versions.ParseResourceVersion(version)
	if err != nil || revision == 0 {
		return false
	}
	now, err := s.Etcd.Get(context.Background(), Prefix, clientv3.WithCountOnly())
	return err == nil && uint64(now.Header.Revision) > revision
}
