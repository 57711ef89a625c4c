package snapshot

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/protocol"
)

// ReplacePod deletes the named Pod, if it exists, and stores a successor in its namespace. The successor is hidden
// unless the old Pod was visible. It bypasses admission, whose webhooks may need that very Pod.
func (w *Store) ReplacePod(name string, successor *unstructured.Unstructured) error {
	text, err := successor.MarshalJSON()
	if err != nil {
		return fmt.Errorf("encoding the Pod %s: %w", successor.GetName(), err)
	}
	prefix := apiserver.Prefix + "pods/" + successor.GetNamespace() + "/"
	wasVisible := w.ByKey()[prefix+name] != nil
	w.server.Storage.Write(prefix+name, nil)
	w.server.Storage.Write(prefix+successor.GetName(), text)
	return w.Hide(func(o *unstructured.Unstructured) bool { return !wasVisible && o.GetUID() == successor.GetUID() })
}

// encodeFacts applies Aliases, and returns the binary form.
func (w *Store) encodeFacts(f *protocol.Facts) ([]byte, error) {
	if w.Aliases != nil {
		for _, text := range []*string{&f.Name, &f.Uid, &f.Generated, &f.Stem, &f.OwnerUid, &f.OwnerName, &f.FieldOwners} {
			*text = w.Aliases.Replace(*text)
		}
		for _, field := range f.Fields {
			field.Path, field.Text = w.Aliases.Replace(field.Path), []byte(w.Aliases.Replace(string(field.Text)))
		}
	}
	return proto.Marshal(f)
}

// withAliases returns commands to which Aliases is applied.
func (w *Store) withAliases(execs []*protocol.ExecRecord) (all []*protocol.ExecRecord) {
	if w.Aliases == nil {
		return execs
	}
	for _, exec := range execs {
		exec = proto.CloneOf(exec)
		exec.Command = w.Aliases.Replace(exec.Command)
		all = append(all, exec)
	}
	return all
}
