package signin

import (
	"bytes"
	"fmt"
	"html/template"
	"strings"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// pageStart starts each page. The pages need no scripts.
const pageStart = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<style>body{font:16px/1.5 system-ui,sans-serif;max-width:32rem;margin:14vh auto 0;padding:0 1rem;overflow-wrap:anywhere}
a{margin-right:1.5rem}input,button{font:inherit;padding:.25rem .5rem}</style>`

// problemPage tells a person why the sign-in failed.
var problemPage = template.Must(template.New("").Parse(pageStart + `
<title>Sign-in failed - Windrow</title>
<main>
<h1>Sign-in failed</h1>
<p>{{.Text}}</p>
<p>{{if .Again}}<a href="{{.Base}}/signin">Sign in again</a>{{end}}<a href="{{.Base}}/">Use a token</a></p>
</main>
</html>
`))

// sendProblem responds with a page about an error. Programs get a problem, as from all
// endpoints. So do browsers for errors of the node itself, which are logged then.
func (h *Handlers) sendProblem(req *endpoint.Request, err error) error {
	p := endpoint.ProblemOf(err)
	if p.Code == wire.CodeInternal || !strings.Contains(req.Header(fiber.HeaderAccept), fiber.MIMETextHTML) {
		return err
	}
	data := struct {
		Text, Base string
		Again      bool
	}{Text: p.Detail, Again: h.provider != nil}
	if h.provider != nil {
		data.Base = h.provider.cfg.PublicURL
	}
	return sendPage(req, p.Status, problemPage, data, "'none'")
}

// sendPage responds with a page. No other page can show it in a frame, and so make people click on it. forms lists the
// addresses to which it can send forms.
func sendPage(req *endpoint.Request, status int, t *template.Template, data any, forms string) error {
	var page bytes.Buffer
	if err := t.Execute(&page, data); err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	head := &req.HTTP.Response().Header
	head.SetContentType(endpoint.TypePage)
	head.Set(fiber.HeaderContentSecurityPolicy, "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; frame-ancestors 'none'; form-action "+forms)
	head.Set(fiber.HeaderXContentTypeOptions, "nosniff")
	req.HTTP.Status(status)
	req.HTTP.Response().SetBodyRaw(page.Bytes())
	return nil
}
