package controllers

import "testing"

func TestEmptyIsTheSameAsNone(t *testing.T) {
	for _, test := range []struct {
		a, b any
		same bool
	}{
		{nil, 0, true}, {nil, "", true}, {nil, false, true}, {nil, fields{"a": []any{}}, true}, {nil, 1, false}, {nil, "a", false},
		{1, int64(1), true}, {1, 1.0, true}, {1, 2.0, false}, {"1", 1, false}, {true, "true", false}, {true, true, true},
		{fields{"a": 1}, fields{"a": 1.0, "b": ""}, true}, {fields{"a": 1}, fields{"a": 1, "b": "b"}, false}, {fields{"a": 1, "b": "b"}, fields{"a": 1}, false},
		{[]any{fields{"a": 0}}, []any{fields{}}, true}, {[]any{1}, []any{1, 2}, false}, {[]any{1, 2}, []any{2, 1}, false}, {[]any{1}, "a", false},
	} {
		if same(test.a, test.b) != test.same || same(test.b, test.a) != test.same {
			t.Errorf("%v and %v: %v", test.a, test.b, !test.same)
		}
	}
}
