package restapi

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// converse checks lines of the form "METHOD URL [BODY] -> STATUS [BODY] [unanswered]". The state is saved and
// loaded after each, as in a crash.
func converse(t *testing.T, settings, script string) {
	t.Helper()
	parsed := &protocol.RestApi{}
	fake.Check(t, prototext.Unmarshal([]byte(settings), parsed))
	var count uint64
	api, err := New(parsed, func() uint64 { count++; return count }, time.Now)
	fake.Check(t, err)
	for line := range strings.Lines(strings.TrimSpace(script)) {
		request, want, _ := strings.Cut(strings.TrimSpace(line), " -> ")
		words := append(strings.SplitN(request, " ", 3), "")
		address, err := url.Parse(words[1])
		fake.Check(t, err)
		response := api.Serve(Request{Method: words[0], URL: address, Body: []byte(words[2])})
		got := fmt.Sprint(response.Code)
		if response.Code < 400 && len(response.Body) > 0 {
			got += " " + string(response.Body)
		}
		if response.Problem != "" {
			got += " unanswered"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", request, got, want)
		}
		fake.Check(t, api.Load(api.Save()))
	}
}

func TestAnItemIsStoredUnderEachOfItsKeys(t *testing.T) {
	converse(t, `keys: ["id", "name"] generated: '{"id": "$number"}'`, `
		GET /v1/users -> 200 []
		GET /v1/users/chris -> 404
		POST /v1/users/ {"name":"chris"} -> 201 {"id":1000001,"name":"chris"}
		POST /v1/users {"name":"chris"} -> 409
		PUT /v1/users/chris {"a":1} -> 200 {"a":1,"id":1000001,"name":"chris"}
		PATCH /v1/users/1000001 {"a":null} -> 200 {"id":1000001,"name":"chris"}
		PATCH /v1/users/chris [{"op":"add","path":"/b","value":2}] -> 200 {"b":2,"id":1000001,"name":"chris"}
		POST /v1/users/chris/keys {"id":"k"} -> 201 {"id":"k"}
		GET /v1/users/1000001/keys -> 200 [{"id":"k"}]
		DELETE /v1/users/chris -> 204
		DELETE /v1/users/chris -> 404
		GET /v1/users/1000001/keys/k -> 404`)
}

func TestAnErrorHasBothUsualFields(t *testing.T) {
	api, err := New(&protocol.RestApi{}, nil, time.Now)
	fake.Check(t, err)
	got := string(api.Serve(Request{Method: "GET", URL: &url.URL{Path: "/zones/a"}}).Body)
	if want := `{"error":"Not Found","message":"Not Found"}`; got != want {
		t.Errorf("body for a missing item: got %s, want %s", got, want)
	}
}

func TestAPutStoresAnyBody(t *testing.T) {
	converse(t, ``, `
		PUT /hosts/%2f -> 201 {}
		GET /hosts/%2F -> 200 {}
		PUT /policies/a allow all -> 201 allow all
		GET /policies/a -> 200 allow all
		PUT /settings {"a":1} -> 201 {"a":1}
		GET /settings -> 200 {"a":1}`)
}

func TestAListIsFilteredAndEnds(t *testing.T) {
	converse(t, ``, `
		POST /users [{"id":"a"},{"id":"b"}] -> 201 [{"id":"a"},{"id":"b"}]
		POST /users [{"id":"c"},{"id":"b"}] -> 409
		GET /users?id=b&limit=10 -> 200 [{"id":"b"}]
		GET /users?page=2 -> 200 []
		GET /users?offset=2 -> 200 []
		DELETE /users?id=b -> 204
		GET /users?search=b -> 200 [{"id":"a"}] unanswered`)
}

func TestACallWithoutAClearMeaningIsUnanswered(t *testing.T) {
	converse(t, ``, `
		GET /health -> 404 unanswered
		POST /backups/create {"a":1} -> 404 unanswered
		POST /users text -> 501 unanswered
		PUT /users {"id":"a"} -> 501 unanswered
		POST /users {"id":"a"} -> 201 {"id":"a"}
		DELETE /users?number=1 -> 501 unanswered`)
}

func TestSettingsDescribeOtherForms(t *testing.T) {
	converse(t, `keys: "name" collections: "/user" answers: '{"/health/**": "ok", "GET /health/ready": [1]}'
		calls {call: "POST /user" status: 200 response: '{"userId": "$value.name"}'}
		calls {call: "GET /lookup" as: "GET /user/$login"}
		calls {call: "POST /user/*/remove" as: "DELETE /user/$1"}
		calls {call: "/**" request: "user" response: '{"data": "$value"}' list: '{"all": "$value", "n": "$count"}'}`, `
		GET /health/a/b -> 200 ok
		GET /health/ready -> 200 [1]
		GET /user -> 200 {"all":[],"n":0}
		POST /user {"user":{"name":"a"}} -> 200 {"userId":"a"}
		GET /lookup?login=a -> 200 {"data":{"name":"a"}}
		GET /lookup -> 501 unanswered
		POST /user/a/remove -> 200 {"data":{"name":"a"}}
		GET /lookup?login=a -> 404`)
}

func TestAPutDoesNotRecreateAnItemWithAGeneratedID(t *testing.T) {
	converse(t, ``, strings.ReplaceAll(`
		POST /users -> 201 {"id":"UUID"}
		PUT /teams/a/members/UUID -> 201 {}
		DELETE /users/UUID -> 204
		PUT /users/UUID -> 404
		PUT /users/624d78ca-b36d-415e-af55-d2e77b99bf63 -> 201 {}
		PUT /users/1000001 -> 201 {}`, "UUID", "00000000-0000-4001-a000-0002c1533af4"))
	converse(t, `generated: '{"id": "$number"}'`, `
		POST /users -> 201 {"id":1000001}
		DELETE /users/1000001 -> 204
		PUT /users/1000001 -> 404
		PUT /users/ann -> 201 {"id":1000002}`)
}

func TestALookupByAFieldThatIsNoKeyIsUnanswered(t *testing.T) {
	converse(t, ``, `
		POST /users {"id":"a","name":"ann"} -> 201 {"id":"a","name":"ann"}
		GET /users/ann -> 404 unanswered
		DELETE /users/ann -> 404 unanswered
		GET /users/bob -> 404`)
}

func TestAPathLeadsToAnObjectWithinAnItem(t *testing.T) {
	converse(t, ``, `
		POST /jobs {"id":"a","config":{"x":1}} -> 201 {"config":{"x":1},"id":"a"}
		PUT /jobs/a/config {"y":2} -> 200 {"y":2}
		PATCH /jobs/a/config {"z":3} -> 200 {"y":2,"z":3}
		GET /jobs/a/config -> 200 {"y":2,"z":3}
		PUT /jobs/a/other {"x":1} -> 201 {"x":1}
		GET /jobs/a -> 200 {"config":{"y":2,"z":3},"id":"a"}`)
}

func TestAnErrorAndARepeatedPostAreGuessesUnlessConfirmed(t *testing.T) {
	for _, confirmed := range [][]string{nil, {"POST /users", "DELETE /users/*"}} {
		var count uint64
		api, err := New(&protocol.RestApi{Confirmed: confirmed}, func() uint64 { count++; return count }, time.Now)
		fake.Check(t, err)
		for _, test := range []struct {
			method, path, body string
			isGuess            bool
		}{
			{"POST", "/users", `{"id":"","name":"ann"}`, false},
			{"POST", "/users", `{"name":"bob"}`, false},
			{"POST", "/teams", `{"name":"ann"}`, false},
			{"POST", "/users", `{"id":"","name":"ann"}`, confirmed == nil},
			{"POST", "/users", `[{"name":"cy"},{"name":"bob"}]`, confirmed == nil},
			{"DELETE", "/users/absent", "", confirmed == nil},
			{"GET", "/users/absent", "", true},
		} {
			got := api.Serve(Request{Method: test.method, URL: &url.URL{Path: test.path}, Body: []byte(test.body)}).IsGuess
			if got != test.isGuess {
				t.Errorf("%v, with %q confirmed: is a guess: got %v, want %v", test, confirmed, got, test.isGuess)
			}
			fake.Check(t, api.Load(api.Save()))
		}
	}
}
