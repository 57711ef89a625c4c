package apiserver

import (
	"fmt"
	"net/url"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/storage/wal"
)

// startEtcd starts an embedded single-member etcd with a short election timeout and no fsync, and
// returns an in-process client. It opens no port, which other users could reach.
func startEtcd(dir string) (*clientv3.Client, error) {
	wal.SegmentSizeBytes = 4 << 20 // by default it reserves 64 MB, twice
	c := embed.NewConfig()
	c.Dir = dir
	anyPort := url.URL{Scheme: "http", Host: "127.0.0.1:0"}
	c.ListenClientUrls, c.AdvertiseClientUrls = nil, []url.URL{anyPort}
	c.ListenPeerUrls, c.AdvertisePeerUrls = nil, []url.URL{anyPort}
	c.InitialCluster = c.InitialClusterFromName(c.Name)
	c.TickMs, c.ElectionMs = 10, 100
	c.MaxTxnOps, c.MaxRequestBytes = 100000, 256<<20
	c.UnsafeNoFsync = true
	c.LogLevel = "panic" // suppress warnings about these settings
	e, err := embed.StartEtcd(c)
	if err != nil {
		return nil, fmt.Errorf("etcd: %w", err)
	}
	select {
	case <-e.Server.ReadyNotify():
		return v3client.New(e.Server), nil
	case <-time.After(time.Minute):
		return nil, fmt.Errorf("etcd was not ready after a minute")
	}
}
