package signin

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// complete ends a sign-in of the command line, which has either a code that the browser has brought, or
// the code of a device.
func (h *Handlers) complete(req *endpoint.Request) error {
	var ask wire.SignInCode
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if h.provider == nil {
		return noProvider()
	}
	token, err := auth.NewToken(ask.Token)
	if err != nil {
		return endpoint.FieldError("token", err.Error())
	}
	if (ask.Code == "") == (ask.DeviceCode == "") {
		return endpoint.FieldError("code", "set either code or device_code")
	}
	if ask.Code != "" && !userCode.MatchString(ask.UserCode) {
		return endpoint.FieldError("user_code", "must be the 6 digits that the person has entered in the browser")
	}
	if err := req.Sync(endpoint.Linearizable); err != nil { // the browser may have used another server
		return err
	}
	s, err := h.find(token)
	switch {
	case err != nil:
		return err
	case s != nil && s.record.Code == "": // a repeated request
	case ask.DeviceCode != "":
		return h.completeDevice(req, token, ask.DeviceCode)
	default:
		if err := h.activate(req, s, token, ask.Code+ask.UserCode); err != nil {
			return err
		}
	}
	return req.Send(http.StatusOK, &wire.SignIn{Token: s.shown()})
}

// startDevice asks the provider for a code that a person enters on another device.
func (h *Handlers) startDevice(req *endpoint.Request) error {
	if h.provider == nil {
		return noProvider()
	}
	var reply *wire.DeviceSignIn
	err := h.provider.use(req.Context, func(ctx context.Context, found *oidc.Provider) error {
		if found.Endpoint().DeviceAuthURL == "" {
			return refusal.New(wire.CodeUnsupported,
				"the provider %s does not support the sign-in with a code on another device: run windrow auth login without --device",
				h.provider.cfg.Issuer)
		}
		verifier := oauth2.GenerateVerifier() // Keycloak can require PKCE here, too
		d, err := h.provider.oauth(found, "").DeviceAuth(ctx, append(h.provider.authenticated(), oauth2.S256ChallengeOption(verifier))...)
		if err != nil {
			return h.provider.broken(err)
		}
		reply = &wire.DeviceSignIn{UserCode: d.UserCode, URL: d.VerificationURI, FullURL: d.VerificationURIComplete,
			DeviceCode: verifier + verifierEnd + d.DeviceCode, Interval: wire.Duration(max(d.Interval, 1)) * wire.Duration(time.Second)}
		return nil
	})
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, reply)
}

// verifierEnd separates the PKCE verifier from the device code. The client keeps both, so that any server
// can complete the sign-in.
const verifierEnd = "."

// deviceGrant is the type of the request for the tokens of a device (RFC 8628).
const deviceGrant = "urn:ietf:params:oauth:grant-type:device_code"

// completeDevice asks the provider once whether the person has entered the code.
func (h *Handlers) completeDevice(req *endpoint.Request, token *auth.Token, code string) error {
	verifier, code, ok := strings.Cut(code, verifierEnd)
	if !ok {
		return endpoint.FieldError("device_code", "this code is not complete: start the sign-in again")
	}
	var p *person
	err := h.provider.use(req.Context, func(ctx context.Context, found *oidc.Provider) (err error) {
		p, err = h.provider.exchange(ctx, found, "", "", "", oauth2.SetAuthURLParam("grant_type", deviceGrant), oauth2.SetAuthURLParam("device_code", code),
			oauth2.VerifierOption(verifier))
		return err
	})
	if waits, ok := errors.AsType[*waitingError](err); ok {
		return req.Send(http.StatusOK, &wire.SignIn{Pending: true, SlowDown: waits.slowDown})
	}
	if err != nil {
		return err
	}
	s, err := h.create(req, token, p, "")
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, &wire.SignIn{Token: s.shown()})
}

// waitingError means that the person has not entered the code of a device yet.
type waitingError struct{ slowDown bool }

// Error implements error.
func (*waitingError) Error() string { return "the code was not entered yet" }
