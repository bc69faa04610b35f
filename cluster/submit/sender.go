package submit

import "context"

// Sender describes the client of a request that changes something.
type Sender struct {
	// Namespace is that of the request, if it has one. Uploaded blobs count towards its quota.
	Namespace string
	// Token and Digest are those of a command.Authorized. They are empty without authentication.
	Token, Digest string
	// NoBuiltin forbids calls of built-in tasks, whose arguments are code, such as SQL.
	NoBuiltin bool
}

type senderKey struct{}

// WithSender returns the context for all work of a request.
func WithSender(ctx context.Context, s Sender) context.Context {
	return context.WithValue(ctx, senderKey{}, s)
}

// SenderOf returns the sender of a request. It is zero for the node's own work.
func SenderOf(ctx context.Context) Sender {
	s, _ := ctx.Value(senderKey{}).(Sender)
	return s
}
