package submit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Blobs is the part of a cluster that decides whether a call can name a blob.
type Blobs interface {
	// BlobReadable reports whether a namespace references a blob. unused is the answer if nobody does.
	BlobReadable(namespace, digest string, unused bool) bool
	// KeepBlob protects a blob from deletion for an hour, and reports whether it exists. With replicate, it returns once a
	// majority of servers has it.
	KeepBlob(ctx context.Context, digest string, replicate bool) (bool, error)
}

// StoreFile streams a file to a majority of servers. The namespace can name it for an hour.
func (s *Submitter) StoreFile(ctx context.Context, namespace string, content io.Reader) (digest string, err error) {
	// Without room in the quota, the content is only hashed: the repeat of an accepted request must still succeed.
	err = s.UploadQuota.Admit(namespace, func() string {
		sum := sha256.New()
		if _, err := io.Copy(sum, content); err == nil {
			digest = "sha256:" + hex.EncodeToString(sum.Sum(nil))
		}
		return digest
	})
	if err != nil || digest != "" {
		return digest, err
	}
	digest, size, err := s.cluster.Put(ctx, content, "")
	if err == nil {
		s.UploadQuota.Add(namespace, digest, size)
	}
	return digest, err
}

// fileClaims checks the files that the calls of one request name. A digest is no secret, and a reference makes a blob
// readable. So a call can name only what its namespace could download anyway.
type fileClaims struct {
	submitter *Submitter
	namespace string
	claimed   map[string]bool // by digest
}

// claim checks names and digests, and returns the digests. Afterwards, a majority of servers has each blob.
func (c *fileClaims) claim(ctx context.Context, files map[string]string) (digests []string, err error) {
	if len(files) == 0 {
		return nil, nil
	}
	if err := queue.CheckFiles(files); err != nil {
		return nil, fieldError("files", err.Error())
	}
	if c.claimed == nil {
		c.claimed = map[string]bool{}
	}
	for _, f := range queue.SortedFiles(files) {
		if !c.claimed[f.Digest] {
			if err := c.claimBlob(ctx, f); err != nil {
				return nil, err
			}
		}
		c.claimed[f.Digest] = true
		digests = append(digests, f.Digest)
	}
	return digests, nil
}

func (c *fileClaims) claimBlob(ctx context.Context, f queue.File) (err error) {
	field := "files." + f.Name
	if !IsDigest(f.Digest) {
		return fieldError(field, fmt.Sprintf(`%.80q is not a digest: use the "sha256:…" of a blob, or send the file as multipart/form-data. `+
			`In a workflow step, refer to a file of the run as "${run.files['NAME']}"`, f.Digest))
	}
	cluster, uploads := c.submitter.cluster, c.submitter.UploadQuota
	upload, isUploaded := uploads.ledger.find(c.namespace, f.Digest)
	isReferenced := cluster.BlobReadable(c.namespace, f.Digest, false)
	if !isUploaded && !isReferenced { // another server may have returned the digest a moment ago
		if err := cluster.CatchUp(ctx); err != nil {
			return err
		}
		isReferenced = cluster.BlobReadable(c.namespace, f.Digest, false)
		isUploaded = !isReferenced && uploads.elsewhere != nil && uploads.elsewhere(ctx, c.namespace, f.Digest)
	}
	exists := false
	if isUploaded || isReferenced {
		exists, err = cluster.KeepBlob(ctx, f.Digest, !isReferenced && !upload.replicated)
	}
	if err == nil && !exists && !isReferenced { // a majority has each referenced blob, even if it is out of reach now
		err = fieldError(field, "no blob "+f.Digest+" in this namespace: upload it first. A blob that nothing references is deleted after an hour")
	}
	return err
}

// claimEncoded works like claim for a JSON object, which can be nil.
func (c *fileClaims) claimEncoded(ctx context.Context, encoded []byte) ([]string, error) {
	var files map[string]string
	if err := decodeOptional(encoded, &files); err != nil {
		return nil, fieldError("files", err.Error())
	}
	return c.claim(ctx, files)
}

// ClaimFiles checks the files that the leader has computed for a step, and returns their digests. failed says what is wrong
// with them; after any other error, try again.
func (s *Submitter) ClaimFiles(ctx context.Context, namespace string, p *queue.Payload) (digests []string, failed *queue.Error, err error) {
	claims := fileClaims{submitter: s, namespace: namespace}
	digests, err = claims.claimEncoded(ctx, p.Files)
	if err != nil {
		failed, err = taskError(queue.ErrExpression, err)
	}
	return digests, failed, err
}

// claimItems checks the files of a map's items, and returns all digests that have been claimed.
func (c *fileClaims) claimItems(ctx context.Context, items []json.RawMessage) ([]string, error) {
	for _, item := range items {
		var given struct{ Files json.RawMessage }
		if err := json.Unmarshal(item, &given); err != nil {
			return nil, err
		}
		if given.Files == nil { // all items come from the same template
			break
		}
		if _, err := c.claimEncoded(ctx, given.Files); err != nil {
			return nil, err
		}
		if len(c.claimed) > queue.MaxMapFiles {
			return nil, fieldError("files", fmt.Sprintf("the items name more than %d different files: map over archives of them", queue.MaxMapFiles))
		}
	}
	return slices.Sorted(maps.Keys(c.claimed)), nil
}

// setProgramOptions checks outputs, variables and exit codes, and copies them and the files to a payload.
func setProgramOptions(p *queue.Payload, c *wire.Call) error {
	if len(c.Files) > 0 {
		p.Files, _ = json.Marshal(c.Files) // strings always encode
	}
	if len(c.Outputs) > 0 {
		if err := queue.CheckOutputs(c.Outputs); err != nil {
			return fieldError("outputs", err.Error())
		}
		p.Outputs, _ = json.Marshal(c.Outputs)
	}
	if len(c.Env) > 0 {
		if err := queue.CheckEnv(c.Env); err != nil {
			return fieldError("env", err.Error())
		}
		p.Env, _ = json.Marshal(c.Env)
	}
	var err error
	p.ExitCodes, err = queue.EncodeExitCodes(c.ExitCodes)
	if err != nil {
		return fieldError("exit_codes", err.Error())
	}
	return nil
}

func hasStdinFile(c *wire.Call) bool {
	_, ok := c.Files[queue.StdinFile]
	return ok
}

// checkCommandOptions rejects options that would have no effect on the task.
func (b *submission) checkCommandOptions(c *wire.Call, p *queue.Payload) error {
	if hasStdinFile(c) && (c.Input != nil || c.Args != nil || c.Kwargs != nil) {
		return fieldError("files.stdin", "replaces the input of a command: leave out input, args and kwargs, or rename the file")
	}
	option := p.CommandOption(c.Output)
	if option == "" {
		return nil
	}
	module := b.upload.module(b.found.module, b.found.version)
	if module == nil {
		doc, ok := b.submitter.cluster.Document(command.KindModule, b.namespace, b.found.module, b.found.version)
		if !ok {
			return nil // the state machine rejects the call, or else the worker
		}
		stored, err := ReadModule(&doc)
		if err != nil {
			return err
		}
		module = &stored
	}
	isUntyped := func(t wire.ModuleTask) bool { return t.Params == nil }
	hasCommand := module.Kind == KindCommand || module.Component && slices.ContainsFunc(module.Tasks, isUntyped) // the worker checks the task
	if !hasCommand {
		return fieldError(option, "is only for command modules, and "+b.found.module+" is not one: use the task's arguments and result instead")
	}
	return nil
}
