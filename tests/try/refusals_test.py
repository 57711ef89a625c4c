"""Tests the requests of built-in controllers that admission refuses."""

import json

import pytest

from support.shell_project import ShellProject, exists

pytestmark = [pytest.mark.usefixtures("shared_sandbox"), pytest.mark.installs("full-test")]

WORK_IS_DONE = 'objects.exists(o, o.metadata.name == "work" && o.?status.succeeded.hasValue())'
RECORD = """{apiVersion: v1, kind: ConfigMap, metadata: {name: record,
  ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: gone, uid: "1"}]}}"""
ADMISSION = "admissionregistration.k8s.io/v1"


def rule(operation, resource):
    return {"apiGroups": ["*"], "apiVersions": ["*"], "operations": [operation],
            "resources": [resource]}


def policy(operation, resource, allows):
    return "\n---\n".join(json.dumps(
        {"apiVersion": ADMISSION, "kind": kind, "metadata": {"name": "guard"}, "spec": spec})
        for kind, spec in {
            "ValidatingAdmissionPolicy": {
                "matchConstraints": {"resourceRules": [rule(operation, resource)]},
                "validations": [{"expression": allows, "message": "not now"}]},
            "ValidatingAdmissionPolicyBinding": {
                "policyName": "guard", "validationActions": ["Deny"]}}.items())


KEEPS_RECORD = policy("DELETE", "configmaps", 'oldObject.metadata.name != "record"')


@pytest.fixture
def project(try_program, directory):
    return ShellProject(try_program, directory)


def test_a_refused_deletion_is_named_and_the_campaign_goes_on(project):
    project.configure(f"post $maps '{RECORD}'; job work", expect=[WORK_IS_DONE, exists("record")],
                      apply=[project.write("guard.yaml", KEEPS_RECORD)])
    output = project.run(0, "try", "--parallel=1", "--max-runs=3")
    assert "refused: 1 request, the garbage collector cannot delete ConfigMap default/" in output


def test_a_refusal_during_the_set_up_holds_up_no_other_object(project):
    web = """{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {
      selector: {matchLabels: {a: b}},
      template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: b}]}}}}"""
    project.configure(
        "job work", expect=[WORK_IS_DONE], invariant=["Deployment: has(object.status.replicas)"],
        apply=[project.write("all.yaml", f"{KEEPS_RECORD}\n---\n{RECORD}\n---\n{web}")])
    project.run(0, "check")


def test_a_deletion_is_retried_until_admission_allows_it(project):
    project.configure(
        f"post $maps '{RECORD}'; job work", apply=[project.write("guard.yaml", KEEPS_RECORD)],
        steps=[{"expect": exists("record")}, {"delete": "ValidatingAdmissionPolicyBinding/guard"},
               {"expect": "!" + exists("record")}], expect=[WORK_IS_DONE])
    assert "refused" not in project.run(0, "check")


@pytest.mark.parametrize(("operation", "resource", "problem"), [
    ("CREATE", "pods", "the job controller cannot create Pod default/bad-"),
    ("UPDATE", "pods/status", "the kubelet cannot patch Pod default/bad-")])
def test_another_refusal_is_a_problem_of_its_own_object(project, operation, resource, problem):
    guard = policy(operation, resource, '!object.metadata.name.startsWith("bad-")')
    settings = {"apply": [project.write("guard.yaml", guard)], "expect": [WORK_IS_DONE]}
    project.configure("job bad; job work", **settings)
    output = project.run(3, "check")
    assert problem in output
    assert "does not hold" not in output
    project.configure("job bad; job work", **settings, rules=[{
        "match": {"check": ["error"], "value": ["*not now*"]}, "action": "ignore", "reason": "a"}])
    project.run(0, "check")


def deletion_hook(service):
    return json.dumps({
        "apiVersion": ADMISSION, "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "guard"}, "webhooks": [{
            "name": "guard.example.dev", "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "rules": [rule("DELETE", "configmaps")],
            "clientConfig": {"service": {"name": service, "namespace": "default"}}}]})


def test_a_webhook_that_cannot_be_called_holds_up_no_other_object(project):
    project.configure(f"""
        post apis/{ADMISSION}/validatingwebhookconfigurations '{deletion_hook("absent")}'
        post $maps '{RECORD}'; job work""", expect=[WORK_IS_DONE, exists("record")])
    assert "failed calling webhook" in project.run(0, "check")


RETAINS_FOR_AN_HOUR = """
import datetime, http.server, json, os, ssl, time

class Retain(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        created = request["oldObject"]["metadata"]["creationTimestamp"]
        age = time.time() - datetime.datetime.fromisoformat(created).timestamp()
        review["response"] = {"uid": request["uid"], "allowed": age > 3600}
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(review).encode())

directory = os.environ["TMPDIR"] + "/k8s-webhook-server/serving-certs"
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(directory + "/tls.crt", directory + "/tls.key")
server = http.server.HTTPServer(("127.0.0.1", 9443), Retain)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
"""


def test_the_controllers_webhook_may_retain_a_record_for_an_hour(project):
    project.configure(f"""
        api $jobs/work || {{ post $maps '{RECORD}'; job work; }}
        exec /usr/bin/python3 -S -c '{RETAINS_FOR_AN_HOUR}'""",
        apply=[project.write("hook.yaml", deletion_hook("webhook"))],
        steps=[{"expect": exists("record")}, {"expect": WORK_IS_DONE}, {"advance": "1h"}],
        expect=["!" + exists("record")])
    assert "refused" not in project.run(0, "check")
