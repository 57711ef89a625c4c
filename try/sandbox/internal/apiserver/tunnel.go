package apiserver

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strconv"
)

// serveTunnel starts the HTTPS proxy through which kube-apiserver calls webhooks, and returns its
// address. It takes the place of the Service network, and connects only to loopback.
func (s *Server) serveTunnel() (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	s.closers = append(s.closers, func() { listener.Close() })
	go http.Serve(listener, http.HandlerFunc(s.tunnel))
	return listener.Addr().String(), nil
}

var serviceAddress = regexp.MustCompile(`^([^.]+)\.([^.]+)\.svc(?:\.cluster\.local)?:(\d{1,5})$`)

func (s *Server) tunnel(w http.ResponseWriter, q *http.Request) {
	service := serviceAddress.FindStringSubmatch(q.Host)
	if q.Method != http.MethodConnect || service == nil || s.options.WebhookPort == nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	port, _ := strconv.ParseInt(service[3], 10, 64)
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer client.Close()
	webhook, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", s.options.WebhookPort(service[2], service[1], port)))
	if err != nil {
		fmt.Fprintf(client, "HTTP/1.1 502 %v\r\n\r\n", err) // the API error quotes the reason phrase
		return
	}
	io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		io.Copy(webhook, client)
		webhook.Close()
	}()
	io.Copy(client, webhook)
}
