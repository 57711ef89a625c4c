package controllers

import "testing"

func TestEmptyIsTheSameAsNone(t *testing.T) {
	for _, test := range []struct {
		a, b any
		same bool
	}{
		{a: nil, b: 0, same: true},
		{a: nil, b: "", same: true},
		{a: nil, b: false, same: true},
		{a: nil, b: fields{"a": []any{}}, same: true},
		{a: nil, b: 1, same: false},
		{a: nil, b: "a", same: false},
		{a: 1, b: int64(1), same: true},
		{a: 1, b: 1.0, same: true},
		{a: 1, b: 2.0, same: false},
		{a: "1", b: 1, same: false},
		{a: true, b: "true", same: false},
		{a: true, b: true, same: true},
		{a: fields{"a": 1}, b: fields{"a": 1.0, "b": ""}, same: true},
		{a: fields{"a": 1}, b: fields{"a": 1, "b": "b"}, same: false},
		{a: fields{"a": 1, "b": "b"}, b: fields{"a": 1}, same: false},
		{a: []any{fields{"a": 0}}, b: []any{fields{}}, same: true},
		{a: []any{1}, b: []any{1, 2}, same: false},
		{a: []any{1, 2}, b: []any{2, 1}, same: false},
		{a: []any{1}, b: "a", same: false},
	} {
		if got := same(test.a, test.b); got != test.same {
			t.Errorf("same(%#v, %#v): got %v, want %v", test.a, test.b, got, test.same)
		}
		if got := same(test.b, test.a); got != test.same {
			t.Errorf("same(%#v, %#v): got %v, want %v", test.b, test.a, got, test.same)
		}
	}
}
