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
	if bytes.Count(line.Bytes(), []byte("\n")) != 1 {
		t.Errorf("not one line: %q", &line)
	}
	got := &Response{}
	if err := protojson.Unmarshal(line.Bytes(), got); err != nil {
		t.Fatal(err)
	}
	if want := (&Ended{Output: []string{"a\uFFFDb"}, Detail: "\uFFFD\n"}); !proto.Equal(got.GetEnded(), want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestReadRequestsContinuesAfterAMalformedLine(t *testing.T) {
	var out bytes.Buffer
	ended := false
	input := strings.NewReader("nonsense\n" + `{"run": {"timeoutMs": 5}}` + "\n")
	requests := ReadRequests(input, NewWriter(&out), nil, func() { ended = true })
	if got := <-requests; got.GetRun().GetTimeoutMs() != 5 {
		t.Errorf("got %v", got)
	}
	if <-requests != nil || !ended || !strings.Contains(out.String(), "malformed request") {
		t.Errorf("ended: %v, output: %s", ended, &out)
	}
}

func TestAWrappedInputErrorKeepsItsSource(t *testing.T) {
	var line bytes.Buffer
	NewWriter(&line).Fail(fmt.Errorf("reading: %w", InputErrorf("no such file")))
	got := &Response{}
	if err := protojson.Unmarshal(line.Bytes(), got); err != nil {
		t.Fatal(err)
	}
	if want := (&Failure{Source: Failure_INPUT, Message: "reading: no such file"}); !proto.Equal(got.GetFailed(), want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
