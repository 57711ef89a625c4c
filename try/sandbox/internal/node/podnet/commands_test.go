package podnet

import "testing"

func TestMessagesThatDoTheSameHaveOneLabel(t *testing.T) {
	for message, want := range map[string]string{
		"*3\r\n$7\r\nCLUSTER\r\n$4\r\nMEET\r\n$8\r\n10.0.0.1\r\n": "CLUSTER MEET",
		"*2\r\n$4\r\nAUTH\r\n$8\r\ns3cretPw\r\n":                  "AUTH",
		"GET /status?t=12 HTTP/1.1\r\nHost: a\r\n":                "GET /status",
		"ruok\n":                    "ruok",
		"\x00\x00\x01\x02":          "4 bytes",
		"\x17\x03\x03\x00\x02ab":    "7 encrypted bytes",
		"\x16\x03\x01\x00\x05hello": "",
	} {
		if got := labelOf([]byte(message), len(message)); got != want {
			t.Errorf("label of %q: got %q, want %q", message, got, want)
		}
	}
}

func TestTheShapeHasTheWordsButNoIdentifiers(t *testing.T) {
	shape := func(message string) string { return shapeOf([]byte(message)) }
	for one, other := range map[string]string{
		"SELECT frozen()":                    "SELECT freeze()",
		"SET a on":                           "SET a off",
		"$10\r\nappendonly\r\n$3\r\nyes\r\n": "$10\r\nappendonly\r\n$2\r\nno\r\n",
		"\x00\x03SET read_only=1":            "\x00\x03SET read_only=0",
	} {
		if shape(one) == shape(other) {
			t.Errorf("shapes of %q and %q: got %q twice, want a difference", one, other, shape(one))
		}
	}
	if got, want := shape("ab\x00hello"), shape("cd\x00hello"); got != want {
		t.Errorf("shape with another binary field: got %q, want %q", got, want)
	}
	request := func(id string) string { return "GET /status HTTP/1.1\r\nRequest: " + id + "\r\n" }
	if got, want := shape(request("a1b2c3")), shape(request("9f8e7d")); got != want {
		t.Errorf("shape with another identifier: got %q, want %q", got, want)
	}
}
