package workload

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/run/manifest"
)

// Given is the set of objects that the user applies or patches, apart from those of the bundle.
type Given map[givenKey]bool

type givenKey struct {
	kind            schema.GroupKind
	namespace, name string
	generateName    string // only if there is no name
}

// NewGiven returns the objects of a campaign.
func NewGiven(initial *Initial, steps Steps) Given {
	given := Given{}
	for _, q := range initial.requests {
		if q.source.Source != manifest.InBundle {
			given.add(q)
		}
	}
	for _, step := range steps {
		for _, q := range step.requests {
			if q.verb != deleteVerb {
				given.add(q)
			}
		}
	}
	return given
}

func (g Given) add(q *Request) {
	key := givenKey{kind: q.kind.GroupKind(), namespace: q.namespace, name: q.name}
	if q.verb == createVerb {
		key.generateName = q.source.Object.GetGenerateName()
	}
	g[key] = true
}

// Has reports whether a stored object is among them.
func (g Given) Has(o *unstructured.Unstructured) bool {
	kind, namespace := o.GroupVersionKind().GroupKind(), o.GetNamespace()
	return g[givenKey{kind: kind, namespace: namespace, name: o.GetName()}] ||
		g[givenKey{kind: kind, namespace: namespace, generateName: o.GetGenerateName()}]
}
