package server

import (
	"context"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apiserver/pkg/storage"
)

// Versions lets objects that were put back keep the resourceVersion that they had.
//
// The API shows as an object's version the revision of etcd that wrote it, and etcd's revisions only grow. Many controllers
// note the version of a Secret or ConfigMap, to restart Pods when it has changed: put back with new versions, the world would
// look to them as if somebody had written all of it. So each time a world is put back an epoch begins. Within it, what was put
// back shows its old version, and what is written after counts on from the newest of that world.
type Versions struct {
	storage.APIObjectVersioner
	mu     sync.RWMutex
	epochs []epoch
}

type epoch struct {
	revision uint64 // of etcd, which put the world back
	shown    uint64 // the version of the world as a whole
	objects  map[types.UID]uint64
}

// PutBack begins an epoch: `revision` wrote the objects given by their uid, which had these versions, in a world that had `shown`.
func (v *Versions) PutBack(revision, shown uint64, objects map[types.UID]uint64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if last := len(v.epochs) - 1; last >= 0 && v.epochs[last].revision == revision { // nothing had changed, so nothing was written
		v.epochs[last].shown = shown
		return
	}
	v.epochs = append(v.epochs, epoch{revision, shown, objects})
}

// Shown is the version that the API shows for what `revision` wrote; uid may be empty.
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

// UpdateObject answers: storage.Versioner.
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

// UpdateList answers: storage.Versioner.
func (v *Versions) UpdateList(list runtime.Object, revision uint64, next string, remaining *int64) error {
	return v.APIObjectVersioner.UpdateList(list, v.Shown(revision, ""), next, remaining)
}

// ParseResourceVersion answers: storage.Versioner.
func (v *Versions) ParseResourceVersion(version string) (uint64, error) {
	shown, err := v.APIObjectVersioner.ParseResourceVersion(version)
	if err != nil || shown == 0 {
		return shown, err
	}
	return v.revision(shown), nil
}

// IsPast tells whether a watch from this resourceVersion begins before something that was stored since.
func (s *Server) IsPast(version string) bool {
	revision, err := s.Versions.ParseResourceVersion(version)
	if err != nil || revision == 0 {
		return false
	}
	now, err := s.Etcd.Get(context.Background(), Prefix, clientv3.WithCountOnly())
	return err == nil && uint64(now.Header.Revision) > revision
}
