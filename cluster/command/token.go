package command

import (
	"fmt"

	"github.com/windrow-dev/windrow/internal/codec"
)

// TokenAttributes holds what the state machine knows about a token. It is zero for the
// administrator's token.
type TokenAttributes struct {
	Name       string
	Namespaces []string // sorted
	SignIn     bool     // Name is that of a person
	// Creator is the id of the token that has created this one. It is empty if that was the
	// administrator's, or none.
	Creator string
	// CreatorPerson is the name of the person if the creator is a sign-in.
	CreatorPerson string
}

// RevokeToken deletes a token with all that it has created, directly or through others. For a
// sign-in, these are the tokens that its person has created. DeleteDocument leaves them.
type RevokeToken struct{ ID string }

// Authorized is a command that a token has sent. It is refused if the token was revoked or replaced
// after the API had accepted the request.
type Authorized struct {
	Token string // its id
	// Digest is the start of the token's digest, if the id does not identify it. That is so for
	// the administrator's token.
	Digest  string
	Command Command // of another type
}

// encodedAuthorized is the format of Authorized, because the codec has no interfaces.
type encodedAuthorized struct {
	Token, Digest string
	Command       []byte
}

func (c *Authorized) decode(b []byte) error {
	var encoded encodedAuthorized
	if err := decodeInto(b, &encoded); err != nil {
		return err
	}
	if len(encoded.Command) > 0 && verb(encoded.Command[0]) == verbOf(c) {
		return fmt.Errorf("%w: an Authorized command contains another one", codec.ErrDamaged)
	}
	inner, err := Decode(encoded.Command)
	if err != nil {
		return err
	}
	*c = Authorized{Token: encoded.Token, Digest: encoded.Digest, Command: inner}
	return nil
}
