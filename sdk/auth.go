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

// AuthService signs people in and out through the cluster's OpenID Connect provider.
type AuthService struct{ client *Client }

// WhoAmI returns the name and the roles of the client's token.
func (s *AuthService) WhoAmI(ctx context.Context) (*wire.Identity, error) {
	return exchange[wire.Identity](ctx, s.client, http.MethodGet, "/whoami", nil)
}

// SignInProvider returns the URL of the provider at which people sign in. It is empty if they
// cannot.
func (s *AuthService) SignInProvider(ctx context.Context) (string, error) {
	o, err := exchange[wire.SignInOptions](ctx, s.client, http.MethodGet, "/signin/provider", nil)
	if err != nil {
		return "", err
	}
	return o.Provider, nil
}

// SignInURL returns the page on which a person signs in for a program. The program has created the
// token with NewToken, and listens on a port of the loopback interface. It also shows a code of NewUserCode
// to the person, who enters it on the page. In the end, the browser requests /?code=…&state=… at the port,
// and the program calls [AuthService.CompleteSignIn] with both codes.
func (s *AuthService) SignInURL(token string, port int, state string) string {
	sum := sha256.Sum256([]byte(token))
	query := url.Values{"port": {strconv.Itoa(port)}, "token_sha256": {hex.EncodeToString(sum[:])}, "state": {state}}
	return s.client.config.Servers[s.client.current.Load()] + "/signin?" + query.Encode()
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
func (s *AuthService) CompleteSignIn(ctx context.Context, code wire.SignInCode) (*wire.SignIn, error) {
	return exchange[wire.SignIn](ctx, s.client, http.MethodPost, "/signin", code)
}

// StartDeviceSignIn starts a sign-in that a person completes on another device.
func (s *AuthService) StartDeviceSignIn(ctx context.Context) (*wire.DeviceSignIn, error) {
	return exchange[wire.DeviceSignIn](ctx, s.client, http.MethodPost, "/signin/device", struct{}{})
}

// SignOut revokes the client's token if it belongs to a person who has signed in.
func (s *AuthService) SignOut(ctx context.Context) error {
	_, err := s.client.do(ctx, &request{method: http.MethodPost, path: "/signout", body: jsonBody(struct{}{})}, nil)
	return err
}
