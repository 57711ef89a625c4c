package apiserver

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	restclient "k8s.io/client-go/rest"
)

// Runner starts a child process that dies with this one. It returns a channel that is closed on
// exit, and a function that returns the last line of output.
type Runner func(command ...string) (ended <-chan struct{}, lastLine func() string, err error)

// StartAssets starts the kube-apiserver and etcd binaries in the directory assets, with data in
// dir, and waits until they are ready. Unlike Start, it supports admission webhooks.
func StartAssets(ctx context.Context, dir, assets string, run Runner) (*Server, error) {
	s := &Server{Versions: &Versions{}}
	ports, err := freePorts(4)
	if err != nil {
		return nil, err
	}
	id, err := newKeyring(filepath.Dir(dir))
	if err != nil {
		return nil, err
	}
	etcd, peer := "https://"+ports[0], "https://"+ports[1]
	ended, lastLine, err := run(filepath.Join(assets, "etcd"), "--data-dir="+dir, "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer, "--unsafe-no-fsync",
		"--client-cert-auth", "--trusted-ca-file="+id.certificate, "--cert-file="+id.certificate, "--key-file="+id.key,
		"--peer-client-cert-auth", "--peer-trusted-ca-file="+id.certificate, "--peer-cert-file="+id.certificate, "--peer-key-file="+id.key,
		"--max-txn-ops=100000", fmt.Sprint("--max-request-bytes=", largestMessage), "--log-level=error")
	if err != nil {
		return nil, err
	}
	if err := await(ctx, "etcd", ended, lastLine, func() bool { return isListening(ports[0]) }); err != nil {
		return nil, err
	}
	s.Etcd, err = clientv3.New(clientv3.Config{Endpoints: []string{etcd}, TLS: id.tls, DialTimeout: 10 * time.Second, MaxCallSendMsgSize: largestMessage, MaxCallRecvMsgSize: largestMessage,
		DialOptions: []grpc.DialOption{grpc.WithBlock()}})
	if err != nil {
		return nil, fmt.Errorf("etcd: %w", err)
	}
	if _, err := serveTranslated(s.Versions, s.Etcd.ActiveConnection(), ports[2], id.tls); err != nil {
		return nil, err
	}
	arguments, err := s.arguments(filepath.Dir(dir), ports[2], ports[3], id)
	if err != nil {
		return nil, err
	}
	ended, lastLine, err = run(append([]string{filepath.Join(assets, "kube-apiserver")}, arguments...)...)
	if err != nil {
		return nil, err
	}
	s.Handler = forward(ports[3], id)
	listener := make(pipeListener)
	s.Config = &restclient.Config{Host: URL, Dial: listener.dial, QPS: -1}
	s.Client = &http.Client{Transport: &http.Transport{DialContext: listener.dial, MaxIdleConnsPerHost: 16}}
	go http.Serve(listener, s.Handler)
	return s, await(ctx, "kube-apiserver", ended, lastLine, s.isReady)
}

// arguments returns flags that all recent kube-apiserver versions accept. Storage is JSON so that
// snapshots are readable, and the watch cache is off so that reads see a restored snapshot.
func (s *Server) arguments(dir, etcd, address string, id *keyring) ([]string, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	accounts, tokens := filepath.Join(dir, "accounts.key"), filepath.Join(dir, "tokens.csv")
	text := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	if err := os.WriteFile(accounts, text, 0o600); err != nil {
		return nil, err
	}
	if err := os.WriteFile(tokens, []byte(id.token+",admin,admin,system:masters\n"), 0o600); err != nil {
		return nil, err
	}
	host, port, _ := net.SplitHostPort(address)
	return []string{
		"--etcd-cafile=" + id.certificate, "--etcd-certfile=" + id.certificate, "--etcd-keyfile=" + id.key,
		"--tls-cert-file=" + id.certificate, "--tls-private-key-file=" + id.key, "--anonymous-auth=false",
		"--etcd-servers=https://" + etcd, "--etcd-prefix=" + strings.TrimSuffix(Prefix, "/"), "--storage-media-type=application/json", "--watch-cache=false",
		"--etcd-compaction-interval=0", "--etcd-count-metric-poll-period=0", "--etcd-db-metric-poll-interval=0",
		"--bind-address=" + host, "--advertise-address=" + host, "--secure-port=" + port, "--cert-dir=" + filepath.Join(dir, "apiserver"),
		"--token-auth-file=" + tokens, "--authorization-mode=AlwaysAllow", "--disable-admission-plugins=ServiceAccount", "--allow-privileged=true",
		"--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file=" + accounts, "--service-account-signing-key-file=" + accounts,
		"--service-cluster-ip-range=10.96.0.0/16", "--endpoint-reconciler-type=none", "--enable-priority-and-fairness=false", "--profiling=false",
	}, nil
}

// forward proxies requests to the API server on loopback.
func forward(address string, id *keyring) http.Handler {
	target := &url.URL{Scheme: "https", Host: address}
	proxy := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Header.Set("Authorization", "Bearer "+id.token)
		},
		Transport:     &http.Transport{TLSClientConfig: &tls.Config{RootCAs: id.tls.RootCAs}, ForceAttemptHTTP2: true},
		FlushInterval: -1,
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) {
			panic(http.ErrAbortHandler)
		},
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("sendInitialEvents") == "true" {
			refuseWatchList(w)
			return
		}
		proxy.ServeHTTP(w, r)
	})
}

// refuseWatchList rejects streaming lists, which fault injection cannot distinguish from watches.
func refuseWatchList(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusUnprocessableEntity)
	json.NewEncoder(w).Encode(metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: metav1.StatusFailure, Code: http.StatusUnprocessableEntity,
		Reason: metav1.StatusReasonInvalid, Message: "sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled",
	})
}

// freePorts returns unused loopback addresses.
func freePorts(n int) ([]string, error) {
	addresses := []string{}
	for range n {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}

func isListening(address string) bool {
	connection, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return false
	}
	connection.Close()
	return true
}

func (s *Server) isReady() bool {
	response, err := s.Client.Get(URL + "/readyz")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func await(ctx context.Context, name string, ended <-chan struct{}, lastLine func() string, isReady func() bool) error {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		if isReady() {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ended:
			return fmt.Errorf("%s from KUBEBUILDER_ASSETS exited during startup: %s", name, lastLine())
		case <-time.After(10 * time.Millisecond):
		}
	}
	return fmt.Errorf("the %s in KUBEBUILDER_ASSETS was not ready after a minute: %s", name, lastLine())
}
