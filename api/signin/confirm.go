package signin

import (
	"crypto/rand"
	"crypto/subtle"
	"html/template"
	"net/http"
	"net/url"
	"regexp"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const confirmPath = "/signin/confirm"

// userCode is the code that a program shows to the person. One wrong code ends the sign-in, so it can be short.
var userCode = regexp.MustCompile(`^[0-9]{6}$`)

// codePage asks a person for the code of a program. The text warns of people who ask for a code of their own.
var codePage = template.Must(template.New("").Parse(pageStart + `
<title>Sign in on the command line - Windrow</title>
<main>
<h1>Sign in on the command line</h1>
<p>You are signed in as <b>{{.Person}}</b>. Enter the code that <code>windrow auth login</code> shows in your terminal:</p>
<form method="post" action="{{.Base}}` + confirmPath + `">
<input type="hidden" name="port" value="{{.Program.Port}}">
<input type="hidden" name="token_sha256" value="{{.Program.Token}}">
<input type="hidden" name="state" value="{{.Program.State}}">
<input type="hidden" name="code" value="{{.Code}}">
<p><input name="user_code" aria-label="Code" inputmode="numeric" pattern="[0-9]{6}" title="6 digits"
  maxlength="6" size="8" autocomplete="off" required autofocus> <button>Sign in</button></p>
</form>
<p>If you did not run this command, close this page. Never enter a code that somebody has sent to you: this person could then use your account.</p>
</main>
</html>
`))

// askForCode creates the sign-in of a program, and asks the person for the code that the program shows. The
// sign-in works only once the program has sent the same code. Otherwise, a link would be enough to get the
// sign-in of the person who opens it. And other users of the machine could sign in at the address that the
// command line opens, which they can see in the list of processes.
func (h *Handlers) askForCode(req *endpoint.Request, to *program, p *person) error {
	token, err := auth.ParseSum(to.Token)
	if err != nil {
		return failed("this sign-in has ended: sign in again")
	}
	code := rand.Text()
	if _, err := h.create(req, token, p, code); err != nil {
		return err
	}
	req.HTTP.Set(fiber.HeaderReferrerPolicy, "same-origin") // without a referrer, the form would have no Origin header
	data := struct {
		Base, Person, Code string
		Program            *program
	}{h.provider.cfg.PublicURL, p.name, code, to}
	return sendPage(req, http.StatusOK, codePage, data, "'self' "+to.address()) // where the form leads in the end
}

// confirm receives the code that the person has entered, and leads the browser to the program.
func (h *Handlers) confirm(req *endpoint.Request) error {
	return h.lead(req, func() (string, error) {
		if h.provider == nil {
			return "", noProvider()
		}
		form, err := readForm(req)
		if err != nil {
			return "", err
		}
		to, err := readProgram(form.Get)
		if err != nil {
			return "", err
		}
		if !userCode.MatchString(form.Get("user_code")) {
			return "", failed("the code must have 6 digits: go back and enter it again")
		}
		return to.redirect(form.Get("code")), h.addUserCode(req, to, form.Get("code"), form.Get("user_code"))
	})
}

// readForm reads the form of a page of this node. Pages of other sites cannot send it: they do not know the code in
// it, and this function refuses them.
func readForm(req *endpoint.Request) (url.Values, error) {
	if !req.FromOwnPage() {
		return nil, refusal.New(wire.CodeForbiddenOrigin,
			"pages of other sites cannot sign you in. If this is a page of Windrow behind a proxy, let the proxy pass on the Host header")
	}
	body, err := req.Body(endpoint.SmallLimit, fiber.MIMEApplicationForm)
	if err != nil {
		return nil, err
	}
	defer body.Free()
	form, err := url.ParseQuery(string(body.Bytes))
	if err != nil {
		return nil, refusal.New(wire.CodeBadRequest, "the body is not a valid form: %v", err)
	}
	return form, req.Start("")
}

// addUserCode stores that the program must send the code that the person has entered, too.
func (h *Handlers) addUserCode(req *endpoint.Request, to *program, code, entered string) error {
	token, err := auth.ParseSum(to.Token)
	if err != nil {
		return err
	}
	if err := req.Sync(endpoint.Linearizable); err != nil { // another server may have sent the page
		return err
	}
	s, err := h.find(token)
	if err != nil {
		return err
	}
	switch {
	case s.expects(code + entered): // a repeated request
		return nil
	case !s.expects(code):
		return failed("this sign-in has expired: sign in again")
	}
	s.record.Code = hashOf(code + entered)
	if err := h.store(req, s, token); err != nil {
		return err
	}
	return s.note(req, "confirmed the sign-in of a program")
}

// expects reports whether a sign-in waits for this code. s can be nil.
func (s *session) expects(code string) bool {
	return s != nil && subtle.ConstantTimeCompare([]byte(s.record.Code), []byte(hashOf(code))) == 1
}
