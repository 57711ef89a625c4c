package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const redisPort = 6379

// redisServer is the server in a Pod.
type redisServer struct {
	pod  *corev1.Pod
	info map[string]string // as of the last refresh
}

// send returns the response to a command. See https://redis.io/docs/latest/develop/reference/protocol-spec/.
func (s *redisServer) send(command string) (string, error) {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(s.pod.Status.PodIP, strconv.Itoa(redisPort)), time.Second)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(5 * time.Second))
	fmt.Fprint(conn, command+"\r\n")
	response := bufio.NewReader(conn)
	line, err := response.ReadString('\n')
	line = strings.TrimSpace(line)
	if err != nil {
		return "", err
	}
	if message, isError := strings.CutPrefix(line, "-"); isError {
		return "", errors.New(message)
	}
	length, isBulk := strings.CutPrefix(line, "$")
	if !isBulk {
		return line, nil
	}
	size, err := strconv.ParseInt(length, 10, 64)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(response, size))
	return string(text), err
}

func (s *redisServer) refresh() error {
	text, err := s.send("INFO replication")
	s.info = map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		s.info[name] = value
	}
	return err
}

func (s *redisServer) isPrimary() bool      { return s.info["role"] == "master" }
func (s *redisServer) isSynchronized() bool { return s.info["master_link_status"] == "up" }

func (s *redisServer) follows(primary *redisServer) bool {
	return s.info["master_host"] == primary.pod.Status.PodIP
}

// offset counts the bytes that it has received from any primary.
func (s *redisServer) offset() int {
	offset, _ := strconv.Atoi(s.info["master_repl_offset"])
	return offset
}

func (s *redisServer) lead() error {
	_, err := s.send("REPLICAOF NO ONE")
	return errors.Join(err, s.refresh())
}

func (s *redisServer) follow(primary *redisServer) error {
	_, err := s.send(fmt.Sprint("REPLICAOF ", primary.pod.Status.PodIP, " ", redisPort))
	return errors.Join(err, s.refresh())
}
