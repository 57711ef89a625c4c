package controllers

import "testing"

func claim(spec string) string {
	return "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c, namespace: default}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, " + spec + "}}\n---\n"
}

func volume(name, spec string) string {
	return "{apiVersion: v1, kind: PersistentVolume, metadata: {name: " + name + "}, spec: {accessModes: [ReadWriteOnce], hostPath: {path: /v}, " + spec + "}}\n---\n"
}

func TestAClaimGetsAVolume(t *testing.T) {
	const lazy = "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: lazy, annotations: {storageclass.kubernetes.io/is-default-class: 'true'}}, provisioner: p, volumeBindingMode: WaitForFirstConsumer}\n---\n"
	const user = "{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: default}, spec: {containers: [{name: p, image: p}], volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]}}"
	for _, test := range []struct{ name, manifests, wanted string }{
		{"made for it", claim(""), "{spec: {volumeName: pvc-uid-1}, status: {phase: Bound, capacity: {storage: 1Gi}}}"},
		{"large enough", claim("storageClassName: ''") + volume("small", "capacity: {storage: 1Mi}") + volume("large", "capacity: {storage: 2Gi}"), "{spec: {volumeName: large}, status: {capacity: {storage: 2Gi}}}"},
		{"by name", claim("volumeName: mine") + volume("large", "capacity: {storage: 2Gi}") + volume("mine", "capacity: {storage: 1Gi}"), "{spec: {volumeName: mine}, status: {phase: Bound}}"},
		{"that names it", claim("") + volume("a", "capacity: {storage: 1Gi}") + volume("b", "capacity: {storage: 1Gi}, claimRef: {name: c, namespace: default}"), "{spec: {volumeName: b}}"},
		{"never, if another has it", claim("volumeName: a") + volume("a", "capacity: {storage: 1Gi}, claimRef: {name: c, namespace: default, uid: other}"), "{status: {phase: Pending}}"},
		{"never, without a class", claim("storageClassName: ''"), "{spec: {volumeName: null}, status: {phase: Pending}}"},
		{"never, if its selector matches none", claim("selector: {matchLabels: {a: b}}"), "{spec: {volumeName: null}, status: {phase: Pending}}"},
		{"not before a Pod wants it", lazy + claim(""), "{spec: {volumeName: null, storageClassName: lazy}}"},
		{"when a Pod wants it", lazy + claim("") + user, "{status: {phase: Bound}}"},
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
	s.apply("{kind: PersistentVolumeClaim, metadata: {name: c, namespace: default}, spec: {resources: {requests: {storage: 3Gi}}}}")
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
	if len(s.keys("PersistentVolumeClaim/")) != 1 {
		t.Error("it is gone")
	}
	s.remove("Pod/default/one")
	s.settle()
	if left := s.keys("PersistentVolume"); len(left) > 0 {
		t.Error(left)
	}
}
