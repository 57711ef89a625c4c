package apiserver

import (
	"net"
	"net/http"
	"regexp"
	"strconv"
)

// serveTunnel starts the HTTPS proxy through which kube-apiserver calls webhooks, and returns its
// address. It takes the place of the Service network.
func (s *Server) serveTunnel() (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	s.closers = append(s.closers, func() { listener.Close() })
	go http.Serve(listener, http.HandlerFunc(s.tunnel))
	return listener.Addr().String(), nil
}

// Service names a port of a Service.
type Service struct {
	Namespace, Name string
	Port            int64
}

var serviceAddress = regexp.MustCompile(`^([^.]+)\.([^.]+)\.svc(?:\.cluster\.local)?:(\d{1,5})$`)

func (s *Server) tunnel(w http.ResponseWriter, q *http.Request) {
	service := serviceAddress.FindStringSubmatch(q.Host)
	if q.Method != http.MethodConnect || service == nil || s.options.Tunnel == nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	port, _ := strconv.ParseInt(service[3], 10, 64)
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer client.Close()
	s.options.Tunnel(client, Service{service[2], service[1], port})
}
