package signin

import (
	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Backend reads tokens.
type Backend interface {
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// Documents lists documents by name, starting after the given name.
	Documents(kind, namespace, after string, limit int) []command.Document
}

// Handlers serves the endpoints.
type Handlers struct {
	backend  Backend
	provider *Provider // nil if nobody can sign in
}

// New returns the handlers of a node. Without a provider, nobody can sign in.
func New(backend Backend, provider *Provider) *Handlers { return &Handlers{backend, provider} }

// Endpoints are the endpoints with which people sign in.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	failures := []string{wire.CodeNotFound, wire.CodeSignInFailed, wire.CodeProviderFailed, wire.CodeNoRole, wire.CodeConflict, wire.CodeUnsupported}
	toBrowser := []endpoint.Reply{{Status: 303, About: "Leads the browser to the next page."}}
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/whoami", Do: h.getIdentity, Tag: "tokens", Needs: auth.Read, Summary: "Get the name and the roles of the sender",
			About:  "Without authentication, the name is empty.",
			Traits: endpoint.Filters, Replies: endpoint.Replies(200, "The sender of the request.", endpoint.Of[wire.Identity]())},
		{Method: "GET", Path: "/v1/signin/provider", Do: h.getOptions, Tag: "tokens", Summary: "Find out whether people can sign in",
			Traits: endpoint.Open, Replies: endpoint.Replies(200, "The provider, if there is one.", endpoint.Of[wire.SignInOptions]())},
		{Method: "POST", Path: "/v1/signin", Do: h.complete, Tag: "tokens", Summary: "Complete the sign-in of a program",
			About:  "The token works from then on. Create its text yourself: wrt_ and at least 43 random characters.",
			Traits: endpoint.Open | endpoint.Writes,
			Body: endpoint.Of[wire.SignInCode]().WithExample(endpoint.Object{ //nolint:gosec // an example
				"token": "wrt_hT5mq2yZr5u8x2A4C6E8G1I3K5M7O9Q1S3U5W7Y9a0b", "code": "RWX2JDMB4LYSSDBOZ7QBXGW3ZX", "user_code": "204816"}),
			Replies: endpoint.Replies(200, "Completed, or still waiting for the person.", endpoint.Of[wire.SignIn]()), Codes: failures},
		{Method: "POST", Path: "/v1/signin/device", Do: h.startDevice, Tag: "tokens", Summary: "Start a sign-in on another device",
			About:  "Show the URL and the code to the person, then complete the sign-in.",
			Traits: endpoint.Open, Body: endpoint.Nothing(), Replies: endpoint.Replies(200, "What the person has to enter where.", endpoint.Of[wire.DeviceSignIn]()),
			Codes: failures},
		{Method: "POST", Path: "/v1/signout", Do: h.signOut, Tag: "tokens", Summary: "Sign out",
			About:  "Revokes the token of the request if it belongs to a person who has signed in. Other tokens stay.",
			Traits: endpoint.Open | endpoint.Writes, Body: endpoint.Nothing(), Replies: endpoint.Replies(204, "Signed out.", nil)},
		{Method: "GET", Path: "/signin", Do: h.start, Tag: "tokens", Summary: "Sign in with the browser",
			About: "Programs add port, token_sha256 and state, and show 6 random digits to the person, who enters them in the browser. " +
				"Then the browser brings a code to this port of its own machine. With the code and the digits, the program completes the sign-in.",
			Traits: endpoint.Open, Replies: toBrowser, Codes: failures},
		{Method: "GET", Path: callbackPath, Do: h.finish, Tag: "tokens", Summary: "Return from the provider of the sign-in",
			Traits: endpoint.Open | endpoint.Writes, Replies: append(toBrowser,
				endpoint.Reply{Status: 200, About: "A page that asks for the digits of a program.", Body: endpoint.Raw(endpoint.TypePage)}), Codes: failures},
		{Method: "POST", Path: confirmPath, Do: h.confirm, Tag: "tokens", Summary: "Confirm the sign-in of a program",
			About:  "Only the page of GET " + callbackPath + " uses this.",
			Traits: endpoint.Open | endpoint.Writes, Body: endpoint.Raw(fiber.MIMEApplicationForm), Replies: toBrowser, Codes: failures},
	}
}
