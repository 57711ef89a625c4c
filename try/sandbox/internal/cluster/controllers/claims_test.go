package controllers

import "testing"

func claim(spec string) string {
	return `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: c, namespace: default}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, ` + spec + `}
---
`
}

func volume(name, spec string) string {
	return `
apiVersion: v1
kind: PersistentVolume
metadata: {name: ` + name + `}
spec: {accessModes: [ReadWriteOnce], hostPath: {path: /v}, ` + spec + `}
---
`
}

func TestAClaimGetsAVolume(t *testing.T) {
	const lazy = `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: lazy
  annotations: {storageclass.kubernetes.io/is-default-class: 'true'}
provisioner: p
volumeBindingMode: WaitForFirstConsumer
---
`
	const user = `
apiVersion: v1
kind: Pod
metadata: {name: p, namespace: default}
spec:
  containers: [{name: p, image: p}]
  volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]`
	for _, test := range []struct{ name, manifests, wanted string }{
		{
			name:      "made for it",
			manifests: claim(""),
			wanted: `
spec: {volumeName: pvc-uid-1}
status: {phase: Bound, capacity: {storage: 1Gi}}`,
		},
		{
			name: "large enough",
			manifests: claim("storageClassName: ''") +
				volume("small", "capacity: {storage: 1Mi}") +
				volume("large", "capacity: {storage: 2Gi}"),
			wanted: "{spec: {volumeName: large}, status: {capacity: {storage: 2Gi}}}",
		},
		{
			name: "by name",
			manifests: claim("volumeName: mine") +
				volume("large", "capacity: {storage: 2Gi}") +
				volume("mine", "capacity: {storage: 1Gi}"),
			wanted: "{spec: {volumeName: mine}, status: {phase: Bound}}",
		},
		{
			name: "that names it",
			manifests: claim("") +
				volume("a", "capacity: {storage: 1Gi}") +
				volume("b", "capacity: {storage: 1Gi}, claimRef: {name: c, namespace: default}"),
			wanted: "{spec: {volumeName: b}}",
		},
		{
			name: "never, if another has it",
			manifests: claim("volumeName: a") + volume("a",
				"capacity: {storage: 1Gi}, claimRef: {name: c, namespace: default, uid: other}"),
			wanted: "{status: {phase: Pending}}",
		},
		{
			name:      "never, without a class",
			manifests: claim("storageClassName: ''"),
			wanted:    "{spec: {volumeName: null}, status: {phase: Pending}}",
		},
		{
			name:      "never, if its selector matches none",
			manifests: claim("selector: {matchLabels: {a: b}}"),
			wanted:    "{spec: {volumeName: null}, status: {phase: Pending}}",
		},
		{
			name:      "not before a Pod wants it",
			manifests: lazy + claim(""),
			wanted:    "{spec: {volumeName: null, storageClassName: lazy}}",
		},
		{
			name:      "when a Pod wants it",
			manifests: lazy + claim("") + user,
			wanted:    "{status: {phase: Bound}}",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, test.manifests)
			s.settle()
			s.expect("PersistentVolumeClaim/", test.wanted)
		})
	}
}

func TestAClaimGrowsAndLosesItsVolume(t *testing.T) {
	s := newStore(t, claim(""))
	s.settle()
	s.apply(`
kind: PersistentVolumeClaim
metadata: {name: c, namespace: default}
spec: {resources: {requests: {storage: 3Gi}}}`)
	s.settle()
	s.expect("PersistentVolumeClaim/", "status: {capacity: {storage: 3Gi}}")
	delete(s.objects, s.keys("PersistentVolume/")[0])
	s.settle()
	s.expect("PersistentVolumeClaim/", "status: {phase: Lost}")
}

func TestAClaimStaysWhileAPodUsesIt(t *testing.T) {
	s := newStore(t, claim("")+podWith("volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]"))
	s.settle()
	s.remove("PersistentVolumeClaim/default/c")
	s.settle()
	s.expectCount("claims while a Pod mounts one", "PersistentVolumeClaim/", 1)
	s.remove("Pod/default/one")
	s.settle()
	s.expectCount("claims and volumes after the Pod's deletion", "PersistentVolume", 0)
}
