package command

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

func (t *TokenAttributes) write(w *Writer) {
	w.String(t.Name)
	w.Strings(t.Namespaces)
	w.Bool(t.SignIn)
	w.String(t.Creator)
	w.String(t.CreatorPerson)
}

func (t *TokenAttributes) read(r *Reader) {
	t.Name, t.Namespaces, t.SignIn, t.Creator, t.CreatorPerson = r.String(), r.Strings(), r.Bool(), r.String(), r.String()
}

// RevokeToken deletes a token with all that it has created, directly or through others. For a
// sign-in, these are the tokens that its person has created. DeleteDocument leaves them.
type RevokeToken struct{ ID string }

func (c *RevokeToken) write(w *Writer) { w.String(c.ID) }
func (c *RevokeToken) read(r *Reader)  { c.ID = r.String() }

// Authorized is a command that a token has sent. It is refused if the token was revoked or replaced
// after the API had accepted the request.
type Authorized struct {
	Token string // its id
	// Digest is the start of the token's digest, if the id does not identify it. That is so for
	// the administrator's token.
	Digest  string
	Command Command // of another type
}

func (c *Authorized) write(w *Writer) {
	w.String(c.Token)
	w.String(c.Digest)
	w.Byte(byte(verbOf(c.Command)))
	c.Command.write(w)
}

func (c *Authorized) read(r *Reader) {
	c.Token, c.Digest = r.String(), r.String()
	v := verb(r.Byte())
	if v == 0 || int(v) >= len(verbs) || v == verbOf(c) {
		r.Fail()
		return
	}
	c.Command = verbs[v].blank()
	c.Command.read(r)
}
