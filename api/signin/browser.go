package signin

import (
	"context"
	"net/http"
	"net/url"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/gofiber/fiber/v2"
	"golang.org/x/oauth2"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const callbackPath = "/signin/callback"

// base returns the URL of the web UI for a request, without a slash at the end.
func (h *Handlers) base(req *endpoint.Request) string {
	if public := h.provider.cfg.PublicURL; public != "" {
		return public
	}
	scheme := "http://"
	if h.provider.cfg.TLS {
		scheme = "https://"
	}
	return scheme + string(req.HTTP.Request().Header.Host())
}

// start sends the browser to the provider.
func (h *Handlers) start(req *endpoint.Request) error {
	return h.lead(req, func() (string, error) {
		if h.provider == nil {
			return "", noProvider()
		}
		p, err := requestedProgram(req)
		if err != nil {
			return "", err
		}
		// The provider leads back to the public address, and the cookie must be there, too.
		if public, err := url.Parse(h.provider.cfg.PublicURL); err == nil && public.Host != "" && public.Host != string(req.HTTP.Request().Header.Host()) &&
			!req.Has("moved") {
			query := url.Values{"moved": {"1"}} // a proxy may change the Host header
			for name, value := range req.HTTP.Queries() {
				query.Set(name, value)
			}
			return h.provider.cfg.PublicURL + "/signin?" + query.Encode(), nil
		}
		f, to := newFlow(p), ""
		err = h.provider.use(req.Context, func(_ context.Context, found *oidc.Provider) error {
			to = h.provider.oauth(found, h.base(req)+callbackPath).AuthCodeURL(f.State, oidc.Nonce(f.Nonce), oauth2.S256ChallengeOption(f.Verifier))
			return nil
		})
		if err != nil {
			return "", err
		}
		return to, h.save(req, f)
	})
}

// finish gets the person from the provider, and creates the token. If a program has started the sign-in, it must be
// confirmed.
func (h *Handlers) finish(req *endpoint.Request) error {
	return h.lead(req, func() (string, error) {
		if h.provider == nil {
			return "", noProvider()
		}
		f, err := h.resume(req)
		if err != nil {
			return "", err
		}
		if code := req.Query("error"); code != "" {
			return "", failed("the provider refused the sign-in: %s", endpoint.Clip(code+" "+req.Query("error_description")))
		}
		var p *person
		err = h.provider.use(req.Context, func(ctx context.Context, found *oidc.Provider) error {
			p, err = h.provider.exchange(ctx, found, h.base(req)+callbackPath, req.Query("code"), f.Nonce, oauth2.VerifierOption(f.Verifier))
			return err
		})
		if err != nil {
			return "", err
		}
		if f.Program != nil {
			return "", h.askForCode(req, f.Program, p)
		}
		text := auth.Generate()
		token, err := auth.NewToken(text)
		if err != nil {
			return "", err
		}
		if _, err := h.create(req, token, p, ""); err != nil {
			return "", err
		}
		h.setCookie(req, sessionCookie, text, h.provider.cfg.Expires, fiber.CookieSameSiteStrictMode)
		return h.provider.cfg.PublicURL + "/", nil
	})
}

// lead sends the browser to the address that next returns, or a page with the error. If the address is empty, next
// has sent a page.
func (h *Handlers) lead(req *endpoint.Request, next func() (string, error)) error {
	req.HTTP.Set(fiber.HeaderCacheControl, "no-store")
	req.HTTP.Set(fiber.HeaderReferrerPolicy, "no-referrer") // the address has the code of the provider
	to, err := next()
	if err != nil {
		return h.sendProblem(req, err)
	}
	if to == "" {
		return nil
	}
	return req.HTTP.Redirect(to, http.StatusSeeOther)
}

func noProvider() error {
	return refusal.New(wire.CodeNotFound, "nobody can sign in at this node: start windrowd with --oidc-issuer, or use a token")
}
