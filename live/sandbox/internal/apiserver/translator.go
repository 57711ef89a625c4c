package apiserver

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"math"
	"net"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"k8s.io/apimachinery/pkg/types"
)

// translator is a gRPC proxy between an external kube-apiserver and etcd. It maps revisions through
// Versions, so that restored objects keep their resourceVersions.
type translator struct {
	etcdserverpb.UnimplementedLeaseServer
	etcdserverpb.UnimplementedMaintenanceServer
	versions    *Versions
	keys        etcdserverpb.KVClient
	watches     etcdserverpb.WatchClient
	leases      etcdserverpb.LeaseClient
	maintenance etcdserverpb.MaintenanceClient
}

const largestMessage = 256 << 20

// serveTranslated returns the address on loopback at which etcd is shown.
func serveTranslated(versions *Versions, etcd *grpc.ClientConn, address string, config *tls.Config) (string, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return "", err
	}
	t := &translator{
		versions: versions, keys: etcdserverpb.NewKVClient(etcd), watches: etcdserverpb.NewWatchClient(etcd),
		leases: etcdserverpb.NewLeaseClient(etcd), maintenance: etcdserverpb.NewMaintenanceClient(etcd),
	}
	web := grpc.NewServer(grpc.Creds(credentials.NewTLS(config)), grpc.MaxRecvMsgSize(largestMessage), grpc.MaxSendMsgSize(largestMessage),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}))
	etcdserverpb.RegisterKVServer(web, t)
	etcdserverpb.RegisterWatchServer(web, t)
	etcdserverpb.RegisterLeaseServer(web, t)
	etcdserverpb.RegisterMaintenanceServer(web, t)
	go web.Serve(listener)
	return listener.Addr().String(), nil
}

// UIDOf reads the uid of a stored object; empty if it has none.
func UIDOf(stored []byte) types.UID {
	var o struct{ Metadata struct{ UID types.UID } }
	json.Unmarshal(stored, &o)
	return o.Metadata.UID
}

func (t *translator) showHeader(h *etcdserverpb.ResponseHeader) {
	if h != nil {
		h.Revision = int64(t.versions.Shown(uint64(h.Revision), ""))
	}
}

func (t *translator) show(kv *mvccpb.KeyValue) {
	if kv != nil {
		kv.ModRevision = int64(t.versions.Shown(uint64(kv.ModRevision), UIDOf(kv.Value)))
	}
}

func (t *translator) showRange(r *etcdserverpb.RangeResponse) {
	if r == nil {
		return
	}
	t.showHeader(r.Header)
	for _, kv := range r.Kvs {
		t.show(kv)
	}
}

func (t *translator) Range(ctx context.Context, q *etcdserverpb.RangeRequest) (*etcdserverpb.RangeResponse, error) {
	if q.Revision > 0 {
		q.Revision = int64(t.versions.revision(uint64(q.Revision)))
	}
	r, err := t.keys.Range(ctx, q)
	t.showRange(r)
	return r, err
}

func (t *translator) Put(ctx context.Context, q *etcdserverpb.PutRequest) (*etcdserverpb.PutResponse, error) {
	r, err := t.keys.Put(ctx, q)
	if r != nil {
		t.showHeader(r.Header)
		t.show(r.PrevKv)
	}
	return r, err
}

func (t *translator) DeleteRange(ctx context.Context, q *etcdserverpb.DeleteRangeRequest) (*etcdserverpb.DeleteRangeResponse, error) {
	r, err := t.keys.DeleteRange(ctx, q)
	t.showDeleted(r)
	return r, err
}

func (t *translator) showDeleted(r *etcdserverpb.DeleteRangeResponse) {
	if r == nil {
		return
	}
	t.showHeader(r.Header)
	for _, kv := range r.PrevKvs {
		t.show(kv)
	}
}

// Compact does nothing, because stale lists need the history.
func (t *translator) Compact(context.Context, *etcdserverpb.CompactionRequest) (*etcdserverpb.CompactionResponse, error) {
	return &etcdserverpb.CompactionResponse{Header: &etcdserverpb.ResponseHeader{}}, nil
}

// Txn writes an object if it still has the version that the API server has read.
func (t *translator) Txn(ctx context.Context, q *etcdserverpb.TxnRequest) (*etcdserverpb.TxnResponse, error) {
	for _, c := range q.Compare {
		if wanted, ok := c.TargetUnion.(*etcdserverpb.Compare_ModRevision); ok && wanted.ModRevision > 0 {
			real, err := t.realRevision(ctx, c.Key, wanted.ModRevision)
			if err != nil {
				return nil, err
			}
			wanted.ModRevision = real
		}
	}
	r, err := t.keys.Txn(ctx, q)
	if err != nil {
		return nil, err
	}
	t.showHeader(r.Header)
	for _, one := range r.Responses {
		switch {
		case one.GetResponseRange() != nil:
			t.showRange(one.GetResponseRange())
		case one.GetResponsePut() != nil:
			t.showHeader(one.GetResponsePut().Header)
		case one.GetResponseDeleteRange() != nil:
			t.showDeleted(one.GetResponseDeleteRange())
		}
	}
	return r, nil
}

// realRevision is the one that wrote what is stored under a key if that shows this version, else one that never was.
func (t *translator) realRevision(ctx context.Context, key []byte, shown int64) (int64, error) {
	found, err := t.keys.Range(ctx, &etcdserverpb.RangeRequest{Key: key})
	if err != nil {
		return 0, err
	}
	for _, kv := range found.Kvs {
		if int64(t.versions.Shown(uint64(kv.ModRevision), UIDOf(kv.Value))) == shown {
			return kv.ModRevision, nil
		}
	}
	return math.MaxInt64, nil
}

// Watch relays a watch stream until either side closes it.
func (t *translator) Watch(downstream etcdserverpb.Watch_WatchServer) error {
	ctx, cancel := context.WithCancel(downstream.Context())
	defer cancel()
	upstream, err := t.watches.Watch(ctx)
	if err != nil {
		return err
	}
	go func() {
		defer cancel()
		for {
			q, err := downstream.Recv()
			if err != nil {
				return
			}
			if create := q.GetCreateRequest(); create != nil && create.StartRevision > 1 {
				create.StartRevision = int64(t.versions.revision(uint64(create.StartRevision-1))) + 1
			}
			if upstream.Send(q) != nil {
				return
			}
		}
	}()
	for {
		r, err := upstream.Recv()
		if err != nil {
			return err
		}
		t.showHeader(r.Header)
		for _, event := range r.Events {
			t.show(event.Kv)
			t.show(event.PrevKv)
		}
		if err := downstream.Send(r); err != nil {
			return err
		}
	}
}

func (t *translator) LeaseGrant(ctx context.Context, q *etcdserverpb.LeaseGrantRequest) (*etcdserverpb.LeaseGrantResponse, error) {
	return t.leases.LeaseGrant(ctx, q)
}

func (t *translator) LeaseRevoke(ctx context.Context, q *etcdserverpb.LeaseRevokeRequest) (*etcdserverpb.LeaseRevokeResponse, error) {
	return t.leases.LeaseRevoke(ctx, q)
}

func (t *translator) Status(ctx context.Context, q *etcdserverpb.StatusRequest) (*etcdserverpb.StatusResponse, error) {
	return t.maintenance.Status(ctx, q)
}
