package protocol

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

func TestSendReplacesInvalidUTF8(t *testing.T) {
	var line bytes.Buffer
	NewWriter(&line).Send(&Ended{Output: []string{"a\xffb"}, Detail: "\xff\n"})
	if got := bytes.Count(line.Bytes(), []byte("\n")); got != 1 {
		t.Errorf("lines in %q: got %d, want 1", &line, got)
	}
	got := &Response{}
	if err := protojson.Unmarshal(line.Bytes(), got); err != nil {
		t.Fatal(err)
	}
	if want := (&Ended{Output: []string{"a\uFFFDb"}, Detail: "\uFFFD\n"}); !proto.Equal(got.GetEnded(), want) {
		t.Errorf("response: got %v, want the end %v", got, want)
	}
}

func TestReadRequestsContinuesAfterAMalformedLine(t *testing.T) {
	var out bytes.Buffer
	ended := false
	input := strings.NewReader("nonsense\n" + `{"run": {"timeoutMs": 5}}` + "\n")
	requests := ReadRequests(input, NewWriter(&out), nil, func() { ended = true })
	if got := <-requests; got.GetRun().GetTimeoutMs() != 5 {
		t.Errorf("first request: got %v, want a run with the timeout 5", got)
	}
	if got := <-requests; got != nil {
		t.Errorf("second request: got %v, want none", got)
	}
	if !ended {
		t.Error("the end of the input was reported: got false, want true")
	}
	if got, want := out.String(), "malformed request"; !strings.Contains(got, want) {
		t.Errorf("output: got %q, want it to contain %q", got, want)
	}
}

func TestAWrappedInputErrorKeepsItsSource(t *testing.T) {
	var line bytes.Buffer
	NewWriter(&line).Fail(fmt.Errorf("reading: %w", InputErrorf("no such file")))
	got := &Response{}
	if err := protojson.Unmarshal(line.Bytes(), got); err != nil {
		t.Fatal(err)
	}
	want := &Failure{Source: Failure_INPUT, Message: "reading: no such file"}
	if !proto.Equal(got.GetFailed(), want) {
		t.Errorf("response: got %v, want the failure %v", got, want)
	}
}
