package application

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/host/lockstep"
)

func shop(t *testing.T) table {
	pod := func(name, ip, phase, ready string) string {
		return fmt.Sprintf(`
kind: Pod
metadata: {name: %s, labels: {app: db}}
spec:
  hostname: %[1]s
  subdomain: peers
  containers: [{ports: [{name: sql, containerPort: 5432}]}]
status: {podIP: %s, phase: %s, conditions: [{type: Ready, status: %q}]}`, name, ip, phase, ready)
	}
	service := func(name, spec string) string {
		return fmt.Sprintf(`{kind: Service, metadata: {name: %s}, spec: {%s,
			ports: [{port: 80, targetPort: sql, protocol: TCP}, {port: 81, targetPort: 5432, protocol: TCP},
			{port: 82, targetPort: 9, protocol: TCP}, {port: 83, targetPort: 5432, protocol: UDP}]}}`, name, spec)
	}
	var objects []*unstructured.Unstructured
	for _, text := range []string{
		pod("db-0", "10.128.0.1", "Running", "True"),
		pod("db-1", "10.128.0.2", "Running", "False"),
		pod("db-2", "10.128.0.3", "Succeeded", "False"),
		service("db", "clusterIP: 10.96.0.5, selector: {app: db}"),
		service("empty", "clusterIP: 10.96.0.6, selector: {app: other}"),
		service("manual", "clusterIP: 10.96.0.7"),
		service("peers", "clusterIP: None, selector: {app: db}"),
		service("all", "clusterIP: None, selector: {app: db}, publishNotReadyAddresses: true"),
	} {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(strings.ReplaceAll(text, "\t", " ")), o); err != nil {
			t.Fatal(err)
		}
		o.SetAPIVersion("v1")
		o.SetNamespace("shop")
		objects = append(objects, o)
	}
	return newTable(objects, backends{stubPorts: []uint16{5432}})
}

func TestNamesResolveAsInACluster(t *testing.T) {
	const a, missing = dnsmessage.TypeA, "NXDOMAIN"
	network := shop(t)
	for _, test := range []struct {
		kind       dnsmessage.Type
		name, want string
	}{
		{kind: a, name: "db.shop.svc.cluster.local.", want: "10.96.0.5"},
		{kind: a, name: "DB.Shop.svc.cluster.local.", want: "10.96.0.5"},
		{kind: a, name: "empty.shop.svc.cluster.local.", want: "10.96.0.6"},
		{kind: a, name: "peers.shop.svc.cluster.local.", want: "10.128.0.1"},
		{kind: a, name: "all.shop.svc.cluster.local.", want: "10.128.0.1 10.128.0.2"},
		{kind: a, name: "db-0.peers.shop.svc.cluster.local.", want: "10.128.0.1"},
		{kind: a, name: "10-128-0-2.shop.pod.cluster.local.", want: "10.128.0.2"},
		{kind: a, name: "db-1.peers.shop.svc.cluster.local.", want: missing},
		{kind: a, name: "db-0.all.shop.svc.cluster.local.", want: missing},
		{kind: a, name: "db.default.svc.cluster.local.", want: missing},
		{kind: a, name: "example.com.", want: missing},
		{kind: dnsmessage.TypeAAAA, name: "db.shop.svc.cluster.local.", want: ""},
		{kind: dnsmessage.TypePTR, name: "5.0.96.10.in-addr.arpa.", want: "db.shop.svc.cluster.local."},
		{kind: dnsmessage.TypePTR, name: "2.0.128.10.in-addr.arpa.", want: "db-1.shop.pod.cluster.local."},
		{kind: dnsmessage.TypePTR, name: "3.0.128.10.in-addr.arpa.", want: missing},
	} {
		m := dnsmessage.Message{Questions: []dnsmessage.Question{
			{Name: dnsmessage.MustNewName(test.name), Type: test.kind, Class: dnsmessage.ClassINET},
		}}
		query, _ := m.Pack()
		if err := m.Unpack((&Router{resolved: map[string]bool{}, table: network}).respond(nil, query)); err != nil {
			t.Fatal(err)
		}
		var got []string
		if m.RCode == dnsmessage.RCodeNameError {
			got = append(got, missing)
		}
		for _, record := range m.Answers {
			switch body := record.Body.(type) {
			case *dnsmessage.AResource:
				got = append(got, netip.AddrFrom4(body.A).String())
			case *dnsmessage.PTRResource:
				got = append(got, body.PTR.String())
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%v %s: got %q, want %q", test.kind, test.name, got, test.want)
		}
	}
	router := &Router{resolved: map[string]bool{}, table: network}
	if got := router.respond(nil, []byte("garbage")); got != nil {
		t.Errorf("response to a malformed query: got %q, want none", got)
	}
}

func TestOnlyRunningPodsAndServedServicesHaveRoutes(t *testing.T) {
	got := map[string]string{}
	for address, route := range shop(t).routes {
		got[address.String()] = fmt.Sprint(route.Target, " ", route.port)
	}
	want := map[string]string{
		"10.128.0.1:5432": "Pod shop/db-0 5432",
		"10.128.0.2:5432": "Pod shop/db-1 5432",
		"10.96.0.5:80":    "Service shop/db 5432",
		"10.96.0.5:81":    "Service shop/db 5432",
		"10.96.0.7:81":    "Service shop/manual 5432",
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("routes: got %v, want %v", got, want)
	}
}

func TestHTTPIsRecognizedInAnyNumberOfSegments(t *testing.T) {
	for text, want := range map[string]bool{
		"POST /a?b=c HTTP/1.1\r\n": true, "DELETE / HTTP/1.0\n": true,
		"GET key\r\n": false, "GET /key\r\n": false, "PING\r\n": false, "*1\r\n": false, "ruok": false,
		"PRI * HTTP/2.0\r\n": false,
	} {
		for length := range len(text) {
			if start := text[:length]; want && !startOfLine.MatchString(start) && !strings.Contains(start, "\n") {
				t.Errorf("startOfLine matches %q: got false, want true", start)
			}
		}
		if startOfLine.MatchString(text) {
			t.Errorf("startOfLine matches %q: got true, want false", text)
		}
		if got := requestLine.MatchString(text); got != want {
			t.Errorf("requestLine matches %q: got %t, want %t", text, got, want)
		}
	}
}

func TestAnAddressThatAcceptsALaterCallIsNoMiss(t *testing.T) {
	late, absent := netip.MustParseAddrPort("10.96.0.5:80"), netip.MustParseAddrPort("10.96.0.5:81")
	r := &Router{refusals: []netip.AddrPort{late, absent}}
	r.Imitate = func(*lockstep.Conn, Target) {}
	r.serve(nil, listenerKey{address: late})
	if misses := r.Misses(nil, "shop"); len(misses) != 1 || misses[0].Port != 81 {
		t.Errorf("misses: got %v, want only port 81", misses)
	}
}
