package secret

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// withAccess adds the settings of the namespace to documents.
type withAccess struct {
	documents
	access command.Access
}

func (d withAccess) Document(kind, namespace, name string, version uint32) (command.Document, bool) {
	if kind == command.KindNamespace {
		return command.Document{Body: (&command.Namespace{Access: d.access}).Body()}, true
	}
	return d.documents.Document(kind, namespace, name, version)
}

func TestStore_ForStream_publicHostsNeedTheTaskAndTheNamespace(t *testing.T) {
	s := streamStore()
	docs := s.Documents.(documents)
	docs[command.KindModule+"/hooks"] = withTasks(map[string][]string{
		"any": {"network:public", "connection:crm", "connection:found.example"}, "some": {"network:*.shop.example"}, "bare": nil})
	docs[command.KindModule+"/all"] = map[string]any{"network": []string{"public"}}
	s.Documents = withAccess{docs, command.Access{Network: []string{"*.shop.example", "crm.example", "found.example"}}}
	for _, x := range []struct{ module, task, host, want string }{
		{"hooks", "any", "A.shop.example.", ErrPublic.Error()},
		{"hooks", "any", "found.example", ErrPublic.Error()}, // the upload of Celery names the hosts in the code
		{"hooks", "some", "a.shop.example", ErrPublic.Error()},
		{"all", "main", "a.shop.example", ErrPublic.Error()},
		{"hooks", "any", "crm.example", "connection crm"},
		{"hooks", "any", "other.example", "namespace default does not allow other.example"},
		{"hooks", "any", "warehouse", `add connections=["warehouse"]`},
		{"hooks", "some", "found.example", `network="public"`},
		{"hooks", "bare", "a.shop.example", `network="public"`},
	} {
		to, err := s.ForStream(&queue.Spec{Namespace: "default", Module: x.module, Task: x.task}, x.host, 443)
		if err == nil && "connection "+to.Name != x.want || err != nil && !strings.Contains(err.Error(), x.want) {
			t.Errorf("%+v: %+v, %v", x, to, err)
		}
	}
}
