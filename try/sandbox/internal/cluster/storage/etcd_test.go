package storage

import (
	"fmt"
	"math/rand"
	"net/url"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
)

func startEtcd(t *testing.T) *clientv3.Client {
	c := embed.NewConfig()
	c.Dir, c.LogLevel, c.UnsafeNoFsync = t.TempDir(), "panic", true
	c.ListenClientUrls, c.ListenPeerUrls = []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}, nil
	c.TickMs, c.ElectionMs = 10, 100
	etcd, err := embed.StartEtcd(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(etcd.Close)
	<-etcd.Server.ReadyNotify()
	return connect(t, etcd.Clients[0].Addr())
}

// transcript makes random requests of the forms that kube-apiserver uses, and returns the responses.
func transcript(t *testing.T, c *clientv3.Client) (lines []string) {
	random, ctx := rand.New(rand.NewSource(1)), t.Context()
	log := func(values ...any) { lines = append(lines, fmt.Sprintln(values...)) }
	known, revision := map[string]int64{}, int64(1)
	var watches []clientv3.WatchChan
	for i := range 2000 {
		prefix := fmt.Sprintf("/%d/", random.Intn(2))
		key, past := fmt.Sprint(prefix, random.Intn(5)), clientv3.WithRev(random.Int63n(revision+3))
		if i%100 == 0 {
			watches = append(watches, c.Watch(ctx, "/0/", clientv3.WithPrefix(), clientv3.WithPrevKV(), past))
		}

		options := []clientv3.OpOption{
			past,
			clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)),
			clientv3.WithLimit(2),
			clientv3.WithKeysOnly(),
			clientv3.WithCountOnly(),
		}
		options = slices.DeleteFunc(options, func(clientv3.OpOption) bool { return random.Intn(2) == 0 })
		if r, err := c.Get(ctx, key, options...); err != nil {
			log(err)
		} else {
			log(r.Header.Revision, r.Count, r.More, r.Kvs)
		}

		write := clientv3.OpPut(key, fmt.Sprint(i))
		if random.Intn(3) == 0 {
			write = clientv3.OpDelete(key)
		}
		isUnchanged := clientv3.Compare(clientv3.ModRevision(key), "=", known[key])
		r, err := c.Txn(ctx).If(isUnchanged).Then(write).Else(clientv3.OpGet(key)).Commit()
		if err != nil {
			t.Fatal(err)
		}
		found := r.Responses[0].GetResponseRange().GetKvs()
		log(r.Header.Revision, r.Succeeded, found, r.Responses[0].GetResponseDeleteRange().GetDeleted())
		if revision, known[key] = r.Header.Revision, 0; len(found) > 0 {
			known[key] = found[0].ModRevision
		}
	}
	log(create(t, c, "/large", string(make([]byte, maxRequestBytes))), create(t, c, "/0/end", ""))
	_, err := c.Get(ctx, "/0/end", clientv3.WithRev(revision+2))
	log(err)
	for _, watch := range watches {
		for key := ""; key != "/0/end"; {
			for _, event := range next(t, watch).Events {
				log(event.Type, event.Kv, event.PrevKv)
				key = string(event.Kv.Key)
			}
		}
	}
	return lines
}

func TestResponsesMatchEtcd(t *testing.T) {
	got, want := transcript(t, serve(t, New())), transcript(t, startEtcd(t))
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("response %d:\n got %swant %s", i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Errorf("got %d responses, want %d", len(got), len(want))
	}
}
