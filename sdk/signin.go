package windrow

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// Identity is the sender of a request.
	Identity = wire.Identity
	// GivenRole is a role in some namespaces.
	GivenRole = wire.GivenRole
	// SignIn is the state of a program's sign-in.
	SignIn = wire.SignIn
	// SignInCode completes a sign-in.
	SignInCode = wire.SignInCode
	// DeviceSignIn says how a person signs in on another device.
	DeviceSignIn = wire.DeviceSignIn
)

// WhoAmI returns the name and the roles of the client's token.
func (c *Client) WhoAmI(ctx context.Context) (*Identity, error) {
	return exchange[Identity](ctx, c, http.MethodGet, "/whoami", nil)
}

// SignInProvider returns the URL of the provider at which people sign in. It is empty if they
// cannot.
func (c *Client) SignInProvider(ctx context.Context) (string, error) {
	o, err := exchange[wire.SignInOptions](ctx, c, http.MethodGet, "/signin/provider", nil)
	if err != nil {
		return "", err
	}
	return o.Provider, nil
}

// SignInURL returns the page on which a person signs in for a program. The program has created the
// token with NewToken, and listens on a port of the loopback interface. It also shows a code of NewUserCode
// to the person, who enters it on the page. In the end, the browser requests /?code=…&state=… at the port,
// and the program calls CompleteSignIn with both codes.
func (c *Client) SignInURL(token string, port int, state string) string {
	sum := sha256.Sum256([]byte(token))
	query := url.Values{"port": {strconv.Itoa(port)}, "token_sha256": {hex.EncodeToString(sum[:])}, "state": {state}}
	return c.config.Servers[c.current.Load()] + "/signin?" + query.Encode()
}

// NewUserCode creates the code that a person enters to confirm a sign-in: 6 random digits. Show it only to this
// person.
func NewUserCode() string {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return fmt.Sprintf("%06d", binary.BigEndian.Uint64(b[:])%1_000_000)
}

// CompleteSignIn makes the token of a sign-in work. For a sign-in on another device, repeat the call
// until the result is not pending.
func (c *Client) CompleteSignIn(ctx context.Context, code SignInCode) (*SignIn, error) {
	return exchange[SignIn](ctx, c, http.MethodPost, "/signin", code)
}

// StartDeviceSignIn starts a sign-in that a person completes on another device.
func (c *Client) StartDeviceSignIn(ctx context.Context) (*DeviceSignIn, error) {
	return exchange[DeviceSignIn](ctx, c, http.MethodPost, "/signin/device", struct{}{})
}

// SignOut revokes the client's token if it belongs to a person who has signed in.
func (c *Client) SignOut(ctx context.Context) error {
	_, err := c.do(ctx, &request{method: http.MethodPost, path: "/signout", body: jsonBody(struct{}{})}, nil)
	return err
}
