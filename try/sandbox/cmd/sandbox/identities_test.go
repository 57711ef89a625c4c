package main

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/protocol"
)

// `review TOKEN AUDIENCE` prints the name of the token's Pod, or "rejected".
const reviewTool = `review() {
	curl -s --json '{"spec": {"token": "'$1'", "audiences": ["'$2'"]}}' \
		127.0.0.1:16443/apis/authentication.k8s.io/v1/tokenreviews |
		tr -d ' \n' | grep -oP 'pod-name":\["\K[^"]*' || echo rejected
}
`

// podWithToken returns a command that creates a Pod with a token for the audience "results" at /t/token.
func podWithToken(name, container string) string {
	return postPod(name, `restartPolicy: Never,
		containers: [{`+container+`, volumeMounts: [{name: t, mountPath: /t}]}],
		volumes: [{name: t, projected: {sources: [
			{serviceAccountToken: {path: token, audience: results, expirationSeconds: 600}}]}}]`)
}

// lastingPartsOf returns a token's header and claims, without the values that depend on the time or on chance.
func lastingPartsOf(t *testing.T, token string) string {
	t.Helper()
	fields := map[string]any{}
	for _, part := range strings.Split(token, ".")[:2] {
		text, _ := base64.RawURLEncoding.DecodeString(part)
		if err := json.Unmarshal(text, &fields); err != nil {
			t.Fatalf("decoding the token %q: %v", token, err)
		}
	}
	for _, name := range []string{"exp", "iat", "nbf", "jti"} {
		fields[name] = fmt.Sprintf("%T", fields[name])
	}
	return fmt.Sprint(fields)
}

func TestTokensOfPods(t *testing.T) {
	const stub = `. "$POD_ENV"; [ "$CALL" ] || exec cat "$POD_ROOT/t/token"
		token=$(cat "$POD_ROOT/var/run/secrets/kubernetes.io/serviceaccount/token")
		curl -s -H "Authorization: Bearer $token" 127.0.0.1:16443/$CALL`
	c := reused(t)
	c.open(t, withTools(t, &protocol.Campaign{Horizon: new("3m"), PodStub: new(stub)}))
	stubbed := podWithToken("a", "name: main, image: other") + "sleep 30; token=$(api pods/a/log); "
	output := func(t *testing.T, text string) []string {
		return c.script(t, nil, reviewTool+text).ended.Output
	}

	t.Run("a stub and a container each have their own", func(t *testing.T) {
		got := output(t, podWithToken("b", shell("main", "cat /t/token"))+stubbed+
			"review $token results; review $(api pods/b/log) results")
		expect(t, "output", got, []string{"a", "b"})
	})
	t.Run("it holds only for its audience and while its Pod exists", func(t *testing.T) {
		got := output(t, stubbed+`old=$token; review $old results; review $old other
			api pods/a -o /dev/null -X DELETE; review $old results; `+
			stubbed+"review $old results; review $token results")
		expect(t, "output", got, []string{"a", "rejected", "rejected", "rejected", "a"})
	})
	t.Run("a review has no real time", func(t *testing.T) {
		got := output(t, `curl -s -H 'Content-Type: application/json' -d '{"spec": {"token": "x"}}' `+
			`127.0.0.1:16443/apis/authentication.k8s.io/v1/tokenreviews | grep -o 'TokenReview\|managedFields'`)
		expect(t, "output", got, []string{"TokenReview"})
	})
	t.Run("a review has the UID of the ServiceAccount", func(t *testing.T) {
		got := output(t, stubbed+`uid() { tr -d ' \n' | grep -oP '"uid":"\K[^"]*'; }
			api serviceaccounts/default | uid
			curl -s --json '{"spec": {"token": "'$token'", "audiences": ["results"]}}' \
				127.0.0.1:16443/apis/authentication.k8s.io/v1/tokenreviews | uid`)
		if len(got) != 2 || got[0] != got[1] {
			t.Errorf("UIDs of the ServiceAccount and of the review's user: got %q, want two equal ones", got)
		}
	})
	t.Run("it follows restores and outlasts a jump of the clock", func(t *testing.T) {
		first := c.script(t, nil, stubbed+"echo $token").ended
		review := "review " + first.Output[0] + " results"
		expect(t, "output", output(t, review), []string{"rejected"})
		week := parseFaults(t, idleCrash, "action: 'downtime' seconds: 604800"+atRestart)
		once := "api pods/a -o /dev/null || { " + stubbed + "sleep infinity; }; "
		expect(t, "output", c.script(t, week, reviewTool+once+review).ended.Output, []string{"a"})
		expect(t, "output", output(t, review), []string{"rejected"})
	})
	t.Run("it has the claims of one from the API server", func(t *testing.T) {
		const request = `{"spec": {"audiences": ["results"],
			"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "a"}}}`
		got := output(t, stubbed+`echo $token | fold -w 100; echo /
			api serviceaccounts/default/token -d '`+request+`' | grep -o 'eyJ[^"]*' | fold -w 100`)
		ours, real, _ := strings.Cut(strings.Join(got, ""), "/")
		expectEqual(t, "header and claims", lastingPartsOf(t, ours), lastingPartsOf(t, real))
	})
	t.Run("a stub that sends it has the permissions of its account", func(t *testing.T) {
		got := output(t, podWithToken("a", "name: main, image: other, env: [{name: CALL, value: api/v1/secrets}]")+
			`sleep 30; api pods/a/log | grep -o 'system:serviceaccount:[a-z:]*\|cannot list'`)
		expect(t, "output", got, []string{"system:serviceaccount:default:default", "cannot list"})
	})
}

func TestTheControllerHasTheTokenOfItsPod(t *testing.T) {
	c := reused(t)
	q := withTools(t, &protocol.Campaign{
		Processes:      []*protocol.Process{{Command: []string{"sh"}}},
		ServiceAccount: new("none"),
	})
	q.Bundle = []string{write(t, "bundle.yaml", fmt.Sprintf(statefulOperator, "unmapped"))}
	c.open(t, q)
	s := c.script(t, nil, reviewTool+`
		for dir in /usr/share/stopgap-info /var/run/secrets/kubernetes.io/serviceaccount; do
			review $(cat $dir/token) https://kubernetes.default.svc | cut -d- -f1
		done`)
	expect(t, "output", s.ended.Output, []string{"operator", "operator"})
}

func TestTheAPIServerHasARoleForEachBuiltInController(t *testing.T) {
	script := "curl -s 127.0.0.1:16443/apis/rbac.authorization.k8s.io/v1/clusterroles >/tmp/roles; "
	for _, subject := range controllers.Subjects() {
		if subject.Kind == "User" {
			role := strings.Replace(subject.Name, "serviceaccount:kube-system", "controller", 1)
			script += fmt.Sprintf("grep -q '%[1]q' /tmp/roles || echo no %[1]s; ", role)
		}
	}
	c := given(t)
	expect(t, "output", c.script(t, nil, script+"echo done").ended.Output, []string{"done"})
}
