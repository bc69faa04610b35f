package nodejs

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

func TestSingleFile_fetchesPublicHTTPS(t *testing.T) {
	checkout.NeedsMake(t)
	internet := egresstest.New(t)
	address := internet.Serve("shop.example", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, "TLS ", r.TLS != nil) }))
	internet.Name("impostor.example", address)
	n := inprocess.New(t)
	n.Parts.Internet = internet.Network()
	n.Start()
	c := n.Client()
	must(c.Namespaces.Update(t.Context(), "default", wire.NamespaceSettings{Network: []string{"public"}}))

	upload := must(http.NewRequest(http.MethodPut, n.URL()+"/v1/modules/web", strings.NewReader(`import { task } from "windrow";
		task("get", { network: "public" }, (url) => fetch(url).then((response) => response.text(), (error) => error.cause.message));`)))
	upload.Header.Set("Content-Type", wire.TypeJavaScript)
	must(http.DefaultClient.Do(upload)).Body.Close()
	for host, want := range map[string]string{"shop.example": "TLS true", "impostor.example": "certificate is valid for shop.example"} {
		task := must(c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "web.get", Input: fmt.Appendf(nil, `"https://%s"`, host)}))
		if !strings.Contains(string(task.Result), want) {
			t.Errorf("%s: %s %+v", host, task.Result, task.Error)
		}
	}
}
