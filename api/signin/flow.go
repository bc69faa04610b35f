package signin

import (
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"strconv"
	"time"

	"github.com/gofiber/fiber/v2"
	"golang.org/x/oauth2"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// flow is what the browser keeps in a cookie while the person is at the provider. So any server
// can continue, and only the same browser. All values are secrets of this browser, so the
// cookie needs no signature.
type flow struct {
	State    string `json:"state"`    // the provider returns it
	Nonce    string `json:"nonce"`    // is in the ID token
	Verifier string `json:"verifier"` // proves to the provider that the same client continues (PKCE)
	// Program is set if the command line started the sign-in.
	Program *program `json:"program,omitempty"`
}

// program is a command line that waits for the end of a sign-in.
type program struct {
	Port  int    `json:"port"`  // on which it listens, on the loopback interface of the person's machine
	Token string `json:"token"` // SHA-256 of the token that it has created
	State string `json:"state"` // it gets this back
}

const (
	flowCookie  = "windrow_signin"
	flowExpires = 15 * time.Minute // people may have to find their second factor
	leastPort   = 1024
	maxState    = 128
)

func newFlow(p *program) *flow {
	return &flow{State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(), Program: p}
}

// requestedProgram reads the parameters of a sign-in that the command line started. It returns nil
// if the browser did.
func requestedProgram(req *endpoint.Request) (*program, error) {
	if !req.Has("port") {
		return nil, nil
	}
	return readProgram(req.Query)
}

// readProgram reads the parameters of a program by their names.
func readProgram(value func(name string) string) (*program, error) {
	port, err := strconv.Atoi(value("port"))
	if err != nil || port < leastPort || port > 1<<16-1 {
		return nil, refusal.New(wire.CodeBadRequest, "port must be a port from %d to 65535", leastPort)
	}
	sum, err := hex.DecodeString(value("token_sha256"))
	if err != nil || len(sum) != 32 {
		return nil, refusal.New(wire.CodeBadRequest, "token_sha256 must be the SHA-256 of the new token, in hexadecimal digits")
	}
	state := value("state")
	if state == "" || len(state) > maxState {
		return nil, refusal.New(wire.CodeBadRequest, "state must have 1 to %d characters", maxState)
	}
	return &program{Port: port, Token: hex.EncodeToString(sum), State: state}, nil
}

// address returns the address of the waiting command line. It can only be on the machine of the
// browser.
func (p *program) address() string { return "http://127.0.0.1:" + strconv.Itoa(p.Port) }

// redirect returns the address with the code for the command line.
func (p *program) redirect(code string) string {
	query := url.Values{"code": {code}, "state": {p.State}}
	return p.address() + "/?" + query.Encode()
}

// save writes the flow to the cookie.
func (h *Handlers) save(req *endpoint.Request, f *flow) error {
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	// The provider's page leads back here, so the cookie must be sent with links from other sites.
	h.setCookie(req, flowCookie, base64.RawURLEncoding.EncodeToString(text), flowExpires, fiber.CookieSameSiteLaxMode)
	return nil
}

// resume reads the flow and deletes the cookie, so that each flow ends once. It returns an error if
// the provider's answer belongs to another flow.
func (h *Handlers) resume(req *endpoint.Request) (*flow, error) {
	text, err := base64.RawURLEncoding.DecodeString(req.HTTP.Cookies(h.provider.cfg.cookie(flowCookie)))
	h.setCookie(req, flowCookie, "", 0, fiber.CookieSameSiteLaxMode)
	var f flow
	if err != nil || json.Unmarshal(text, &f) != nil || f.State == "" || f.Nonce == "" || f.Verifier == "" ||
		subtle.ConstantTimeCompare([]byte(f.State), []byte(req.Query("state"))) != 1 {
		return nil, failed("this sign-in has ended, or was started in another browser or tab: sign in again")
	}
	return &f, nil
}

// setCookie sets a cookie that scripts cannot read. Without a time, it deletes it.
func (h *Handlers) setCookie(req *endpoint.Request, name, value string, expires time.Duration, sameSite string) {
	c := &fiber.Cookie{Name: h.provider.cfg.cookie(name), Value: value, Path: "/", MaxAge: int(expires.Seconds()), HTTPOnly: true,
		Secure: h.provider.cfg.secure(), SameSite: sameSite}
	if expires == 0 {
		c.Expires = time.Unix(1, 0)
	}
	req.HTTP.Cookie(c)
}
