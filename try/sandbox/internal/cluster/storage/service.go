package storage

import (
	"cmp"
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/api/v3/version"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// maxRequestBytes is the default of etcd's --max-request-bytes.
const maxRequestBytes = 1536 << 10

var (
	errUnsupported = status.Error(codes.Unimplemented, "the sandbox's storage does not support this etcd request")
	errReadOnly    = status.Error(codes.FailedPrecondition, "a snapshot is being restored")
)

type service struct {
	pb.UnimplementedKVServer
	pb.UnimplementedWatchServer
	pb.UnimplementedLeaseServer
	pb.UnimplementedMaintenanceServer
	*Store
	rewrite Rewrite
}

// Rewrite returns the key and the value to store in place of those that a client writes. A nil key discards the write. previous is nil for a new key. It must not
// call the Store.
type Rewrite func(key, value, previous []byte, revision int64) (newKey, newValue []byte)

// connectionAge is how long a connection takes new requests. gRPC clients time keepalive pings by
// the wall clock. When that stands still or goes back, kube-apiserver closes a connection after 40
// real seconds, and a write in progress fails with "transport is closing".
var connectionAge = 25 * time.Second

// NewServer returns a gRPC server for s. Requests that kube-apiserver does not make fail with Unimplemented.
func NewServer(s *Store, rewrite Rewrite) *grpc.Server {
	// kube-apiserver opens a connection per resource, so buffers are small. Fixed windows turn off
	// the pings that estimate bandwidth.
	server := grpc.NewServer(grpc.ReadBufferSize(4<<10),
		grpc.InitialWindowSize(4<<20), grpc.InitialConnWindowSize(4<<20),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionAge: connectionAge}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Nanosecond, PermitWithoutStream: true}))
	api := &service{Store: s, rewrite: rewrite}
	pb.RegisterKVServer(server, api)
	pb.RegisterWatchServer(server, api)
	pb.RegisterLeaseServer(server, api)
	pb.RegisterMaintenanceServer(server, api)
	return server
}

func (s *Store) header() *pb.ResponseHeader { return &pb.ResponseHeader{Revision: s.revision} }

func (s *service) Range(_ context.Context, q *pb.RangeRequest) (*pb.RangeResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.read(q)
}

func (s *service) read(q *pb.RangeRequest) (*pb.RangeResponse, error) {
	revision := cmp.Or(max(q.Revision, 0), s.revision)
	switch {
	case q.SortTarget != pb.RangeRequest_KEY || q.SortOrder == pb.RangeRequest_DESCEND,
		q.MinModRevision|q.MaxModRevision|q.MinCreateRevision|q.MaxCreateRevision != 0:
		return nil, errUnsupported
	case revision > s.revision:
		return nil, rpctypes.ErrGRPCFutureRev
	case revision < s.oldest:
		return nil, rpctypes.ErrGRPCCompacted
	}
	entries := s.contentsAt(revision).within(keyRange{string(q.Key), string(q.RangeEnd)})
	r := &pb.RangeResponse{Header: s.header(), Count: int64(len(entries)), Kvs: entries}
	if q.CountOnly {
		r.Kvs = nil
	} else if q.Limit > 0 && r.Count > q.Limit {
		r.Kvs, r.More = entries[:q.Limit], true
	}
	if q.KeysOnly {
		for i, entry := range r.Kvs {
			r.Kvs[i] = withValue(entry, nil)
		}
	}
	return r, nil
}

// Txn supports the only form that kube-apiserver uses: if a key has the expected revision, perform
// one operation, and otherwise at most one other.
func (s *service) Txn(_ context.Context, q *pb.TxnRequest) (*pb.TxnResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case len(q.Compare) != 1 || len(q.Success) > 1 || len(q.Failure) > 1,
		q.Compare[0].Target != pb.Compare_MOD || q.Compare[0].Result != pb.Compare_EQUAL || len(q.Compare[0].RangeEnd) > 0:
		return nil, errUnsupported
	case proto.Size(q) > maxRequestBytes:
		return nil, rpctypes.ErrGRPCRequestTooLarge
	case s.readOnly:
		return nil, errReadOnly
	}
	var revision int64
	if entry := s.contents[string(q.Compare[0].Key)]; entry != nil {
		revision = entry.ModRevision
	}
	r := &pb.TxnResponse{Succeeded: revision == q.Compare[0].GetModRevision()}
	operations := q.Failure
	if r.Succeeded {
		operations = q.Success
	}
	for _, operation := range operations {
		response, err := s.perform(operation)
		if err != nil {
			return nil, err
		}
		r.Responses = append(r.Responses, response)
	}
	r.Header = s.header()
	if len(r.Responses) > 0 && r.Responses[0].GetResponsePut() != nil {
		r.Header = r.Responses[0].GetResponsePut().Header // the object's resourceVersion
	}
	return r, nil
}

func (s *service) perform(operation *pb.RequestOp) (*pb.ResponseOp, error) {
	if q := operation.GetRequestRange(); q != nil {
		r, err := s.read(q)
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: r}}, err
	}
	if q := operation.GetRequestPut(); q != nil && !q.PrevKv && !q.IgnoreValue {
		var previous []byte
		if entry := s.contents[string(q.Key)]; entry != nil {
			previous = entry.Value
		}
		key, value := s.rewrite(q.Key, q.Value, previous, s.revision+1)
		header := s.header()
		if key != nil {
			header.Revision = s.write(&mvccpb.KeyValue{Key: key, Value: append([]byte{}, value...), Lease: q.Lease})
		}
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponsePut{ResponsePut: &pb.PutResponse{Header: header}}}, nil
	}
	if q := operation.GetRequestDeleteRange(); q != nil && !q.PrevKv && len(q.RangeEnd) == 0 {
		r := &pb.DeleteRangeResponse{}
		if entry := s.contents[string(q.Key)]; entry != nil {
			s.write(&mvccpb.KeyValue{Key: q.Key})
			r.Deleted = 1
		}
		r.Header = s.header()
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: r}}, nil
	}
	return nil, errUnsupported
}

func (s *service) LeaseGrant(_ context.Context, q *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leases++
	return &pb.LeaseGrantResponse{Header: s.header(), ID: s.leases, TTL: q.TTL}, nil
}

// Status reports the API's version, from which kube-apiserver decides to allow streaming lists.
func (s *service) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &pb.StatusResponse{Header: s.header(), Version: version.Version}, nil
}
