package endpoint

import (
	"bytes"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Identify returns what the token of a request allows. It returns nil if there is no valid token.
func (s *Service) Identify(c *fiber.Ctx) (*auth.Access, error) {
	credentials, err := s.credentials(c)
	if err != nil || s.Auth == nil {
		return nil, err
	}
	return s.Auth.Identify(credentials), nil
}

// Identify returns what the token of a request to an open endpoint allows.
func (req *Request) Identify() (*auth.Access, error) { return req.service.Identify(req.HTTP) }

// credentials returns the Authorization header. If there is none, it is made from the cookie of a
// person who has signed in with the browser. Browsers add cookies to the requests of any page, so
// only those of the web UI may use it.
func (s *Service) credentials(c *fiber.Ctx) ([]byte, error) {
	head := &c.Request().Header
	if sent := head.Peek(fiber.HeaderAuthorization); len(sent) > 0 || s.SessionCookie == "" {
		return sent, nil
	}
	token := head.Cookie(s.SessionCookie)
	if len(token) == 0 {
		return nil, nil
	}
	if !fromOwnPage(head) {
		return nil, refusal.New(wire.CodeForbiddenOrigin,
			"pages of other sites cannot use your sign-in: send a token. If this is the web UI behind a proxy, let the proxy pass on the Host header")
	}
	return append([]byte("Bearer "), token...), nil
}

// FromOwnPage reports whether the user or a page of this node sent the request, and not a page of another site.
func (req *Request) FromOwnPage() bool { return fromOwnPage(&req.HTTP.Request().Header) }

// fromOwnPage reports whether the user or a page of this node sent a request. Over plain HTTP,
// browsers send only the Origin header.
func fromOwnPage(head *fasthttp.RequestHeader) bool {
	switch string(head.Peek("Sec-Fetch-Site")) {
	case "same-origin", "none":
		return true
	case "":
		origin := head.Peek(fiber.HeaderOrigin)
		return len(origin) == 0 || OwnOrigin(origin, head.Host())
	}
	return false
}

// OwnOrigin reports whether the Origin header of a request names the same host as its Host header.
func OwnOrigin(origin, host []byte) bool {
	for _, scheme := range [...]string{"http://", "https://"} {
		if rest, ok := bytes.CutPrefix(origin, []byte(scheme)); ok && bytes.EqualFold(rest, host) {
			return true
		}
	}
	return false
}
