package upstream

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/storage"
)

// kube-apiserver chooses UIDs, generated names, the names of token volumes, cluster IPs and node ports
// at random. They are replaced on their way to the storage, and then in the response. The UIDs that
// webhooks see come from lockstep.Clock.SetUUID, but a validating one sees the original name.

func uidFrom(d digest) string {
	d[6], d[8] = d[6]&0x0f|0x40, d[8]&0x3f|0x80 // version 4
	return fmt.Sprintf("%x-%x-%x-%x-%x", d[:4], d[4:6], d[6:8], d[8:10], d[10:])
}

const suffixLetters = "bcdfghjklmnpqrstvwxz2456789" // those of k8s.io/apimachinery/pkg/util/rand

func suffixFrom(d digest) (suffix string) {
	for _, b := range d[:5] {
		suffix += string(suffixLetters[int(b)%len(suffixLetters)])
	}
	return suffix
}

var (
	anyUID      = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	tokenVolume = regexp.MustCompile(`kube-api-access-[` + suffixLetters + `]{5}`)
)

// isChosen reports whether text is a value that the client has not sent.
func (c *call) isChosen(text string) bool {
	return !bytes.Contains(c.Body, []byte(text)) && !strings.Contains(c.URI, text)
}

func (c *call) replace(text []byte) []byte {
	for pair := range slices.Chunk(c.replaced, 2) {
		text = bytes.ReplaceAll(text, []byte(pair[0]), []byte(pair[1]))
	}
	return text
}

// rewrite implements apiserver.Options.Rewrite. The storage calls it while the client waits.
func (c *Client) rewrite(key, value, previous []byte, revision int64) ([]byte, []byte) {
	one := c.current.Load()
	isEvent := apiserver.ResourceOfKey(string(key)) == "events"
	mayBeFromClient := c.isShared.Load() || (one != nil && strings.Contains(one.URI, "/events"))
	if isEvent && !mayBeFromClient {
		return nil, nil // the server's own, which it writes at any time
	}
	if one == nil || apiserver.IsInternal(&mvccpb.KeyValue{Key: key, Value: value}) {
		return key, value
	}
	d := digestOf(nil, one.seed, revision, c.World.Now().Unix())
	if previous == nil {
		var created metav1.PartialObjectMetadata
		json.Unmarshal(value, &created)
		one.replaceUID(string(created.UID))
		if created.GenerateName != "" && one.isChosen(created.Name) {
			one.replaceSuffix(created.Name, d)
		}
		volume := string(tokenVolume.Find(value))
		if created.Kind == "Pod" && volume != "" && one.isChosen(volume) {
			one.replaceSuffix(volume, d)
		}
		key, value = one.replace(key), one.replace(value)
	}
	if one.allocations != nil && bytes.HasPrefix(key, []byte(servicePrefix)) {
		value = one.allocations.choose(value, d)
	}
	return key, value
}

// replaceUID keeps a UID that is derived already, since a validating webhook may have seen it.
func (c *call) replaceUID(uid string) {
	derived := uid
	if !slices.ContainsFunc(c.uids, func(d digest) bool { return uidFrom(d) == uid }) {
		derived = uidFrom(c.uids[0])
	}
	c.replaced = append(c.replaced, uid, derived)
}

func (c *call) replaceSuffix(name string, d digest) {
	suffix := suffixFrom(d)
	c.replaced = append(c.replaced, name, name[:len(name)-len(suffix)]+suffix)
}

// prefixLengthMax is the part of generateName that kube-apiserver uses.
const prefixLengthMax = 58

// replaceUnstored finds the server's choices in the response to a creation that has stored nothing.
func (c *call) replaceUnstored(response *Response) {
	if _, prefix := NameIn(c.Body); prefix != "" {
		prefix = prefix[:min(len(prefix), prefixLengthMax)]
		generated := regexp.MustCompile(regexp.QuoteMeta(prefix) + "[" + suffixLetters + "]{5}")
		for _, name := range generated.FindAllString(string(response.Body), -1) {
			if c.isChosen(name) {
				c.replaceSuffix(name, digestOf(c.Body, c.seed))
			}
		}
	}
	uid := string(anyUID.Find(response.Body))
	if response.Code == http.StatusCreated && uid != "" && c.isChosen(uid) {
		c.replaceUID(uid)
	}
}

// normalize returns the response that the server would have given with the derived values.
func (c *Client) normalize(one *call, response *Response) *Response {
	if isDiscovery(one.URI) && response.Code == http.StatusOK {
		response.Body = sortDiscovery(response.Body)
	}
	// A dry run or an error may show them too. The UIDs in a TokenReview are those of stored objects.
	if one.Method == http.MethodPost && one.replaced == nil && !one.isTokenReview() {
		one.replaceUnstored(response)
	}
	response.Body = one.replace(response.Body)
	if a := one.allocations; a != nil && a.service != "" {
		a.moveRecords(c.Server.Storage)
		c.Server.Sync() // its repair loop checks each new Service
		// A port may have another length in protobuf, so the bytes cannot be replaced.
		again := c.roundTrip(&Request{Method: http.MethodGet, URI: a.service, Header: http.Header{"Accept": one.Header["Accept"]}})
		response.Body = again.Body
	}
	return response
}

// NameIn returns the name and generateName in a JSON or protobuf request body.
func NameIn(body []byte) (name, generated string) {
	var partial metav1.PartialObjectMetadata
	if json.Unmarshal(body, &partial) == nil {
		return partial.Name, partial.GenerateName
	}
	if o, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, nil); err == nil {
		if metadata, err := meta.Accessor(o); err == nil {
			return metadata.GetName(), metadata.GetGenerateName()
		}
	}
	return "", ""
}

var discoveryPath = regexp.MustCompile(`^/(version|api(/[^/?]+)?|apis(/[^/?]+){0,2})/?(\?|$)`)

func isDiscovery(uri string) bool { return discoveryPath.MatchString(uri) }

// sortDiscovery sorts the resources of each group, which for CRDs come in the order of a map.
func sortDiscovery(body []byte) []byte {
	var visit func(any)
	visit = func(value any) {
		fields, _ := value.(map[string]any)
		for name, child := range fields {
			items, _ := child.([]any)
			for _, item := range items {
				visit(item)
			}
			if name == "resources" {
				slices.SortStableFunc(items, func(a, b any) int { return cmp.Compare(resourceName(a), resourceName(b)) })
			}
		}
	}
	var document any
	if json.Unmarshal(body, &document) != nil {
		return body
	}
	visit(document)
	sorted, _ := json.Marshal(document)
	return sorted
}

func resourceName(resource any) string {
	fields, _ := resource.(map[string]any)
	return fmt.Sprint(cmp.Or(fields["name"], fields["resource"]))
}

// Normalize gives the objects that the server has created at its start, in an order that varies, UIDs
// and revisions that depend only on their keys. Call it once, before Begin.
func (c *Client) Normalize() error {
	if err := c.Server.Sync(); err != nil {
		return err
	}
	contents, _ := c.Server.Storage.Contents()
	normal := storage.Contents{}
	revision := int64(firstRevision)
	for _, key := range slices.Sorted(maps.Keys(contents)) {
		var stored metav1.PartialObjectMetadata
		value := contents[key].Value
		json.Unmarshal(value, &stored)
		if stored.UID != "" {
			value = bytes.ReplaceAll(value, []byte(stored.UID), []byte(uidFrom(digestOf([]byte(key)))))
		}
		revision++
		normal[key] = &mvccpb.KeyValue{Key: []byte(key), Value: value, ModRevision: revision}
	}
	c.Server.Storage.SetInternal(apiserver.IsInternal)
	return c.Server.Restore(normal, revision)
}

// firstRevision is above those of the server's start, because some of its caches keep the object with
// the highest one. All later resourceVersions have the same number of digits.
const firstRevision = 10000
