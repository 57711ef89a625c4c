package snapshot

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func testCreated(c cluster, start string) {
	expect := func(want ...string) {
		c.Helper()
		var got []string
		for _, o := range c.Created() {
			value, _, _ := unstructured.NestedString(o.Object, "data", "k")
			got = append(got, o.GetName()+"="+value)
		}
		if !slices.Equal(got, want) {
			c.Errorf("created objects: got %q, want %q", got, want)
		}
	}
	c.call(201, "POST", configMaps, `{metadata: {name: given}}`)
	expect()
	c.TrackCreations(true)
	defer c.TrackCreations(false)
	c.call(200, "PATCH", configMaps+"/given", `{"data": {"k": "changed"}}`)
	c.call(200, "PATCH", rbac+"/clusterroles/view", `{"metadata": {"labels": {"was": "hidden"}}}`)
	c.call(201, "POST", configMaps, named)
	c.call(200, "PATCH", configMaps+"/a", `{"data": {"k": "last"}}`)
	c.call(200, "DELETE", configMaps+"/a", "")
	c.call(201, "POST", configMaps, named)
	expect("a=last", "a=")
	if saved := c.load(c.save()).Created; len(saved) != 2 || saved[0].Digest == "" || saved[1].Digest != "" {
		c.Errorf("saved creations: got %v, want a deleted and an existing one", saved)
	}
	c.restore(start)
	expect()
}
