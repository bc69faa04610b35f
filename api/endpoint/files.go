package endpoint

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"strings"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Form is a multipart body whose files are stored as blobs.
type Form struct {
	// JSON is the part that Content.FormPart names. The caller must free it.
	JSON  Body
	files map[string]string // digests by name
}

// FormOverhead is the room for the boundaries and headers of a form, in bytes.
const FormOverhead = 1 << 20

// IsForm reports whether the body is a multipart form.
func (req *Request) IsForm() bool {
	contentType := req.HTTP.Request().Header.ContentType()
	return bytes.EqualFold(contentType[:min(len(contentType), len(wire.TypeForm))], []byte(wire.TypeForm))
}

// ReadForm streams the files of a multipart body to a majority of servers. limit is for the JSON part, in bytes, and advice
// ends the error about a larger one. If the request fails later, nothing references the blobs, so they are deleted.
// The caller then calls Start.
func ReadForm(req *Request, submitter *submit.Submitter, limit int64, advice string) (*Form, error) {
	_, params, _ := mime.ParseMediaType(req.Header(fiber.HeaderContentType))
	boundary := params["boundary"]
	if boundary == "" {
		return nil, refusal.New(wire.CodeBadRequest, "the Content-Type of the form has no boundary: let your HTTP client set this header")
	}
	r := formReader{req: req, submitter: submitter, maxJSON: limit, advice: advice, left: submitter.Limits().Files}
	maxBody := r.left + limit + FormOverhead
	if int64(req.HTTP.Request().Header.ContentLength()) > maxBody {
		return nil, r.filesTooLarge()
	}
	defer req.releaseSince(len(req.releases)) // the upload slot must be free while the request waits for its task
	body, err := req.Upload(maxBody, wire.TypeForm)
	if err != nil {
		return nil, err
	}
	form := &Form{JSON: Body{from: req.service.Memory, tenant: Tenant(req)}, files: map[string]string{}}
	if err := r.read(form, body, boundary); err != nil {
		form.JSON.Free()
		return nil, err
	}
	return form, nil
}

// Fingerprint identifies the files for an idempotency key, whatever their order and the boundary were.
func (f *Form) Fingerprint() []byte {
	b, _ := json.Marshal(f.files) // strings always encode
	return b
}

// AddTo adds the uploaded files to those that the JSON part names.
func (f *Form) AddTo(files *map[string]string) error {
	for _, file := range queue.SortedFiles(f.files) {
		if _, twice := (*files)[file.Name]; twice {
			return FieldError("files."+file.Name, "is also a part of the form: use one of them")
		}
		if *files == nil {
			*files = map[string]string{}
		}
		(*files)[file.Name] = file.Digest
	}
	return nil
}

// formReader reads the parts of one form.
type formReader struct {
	req       *Request
	submitter *submit.Submitter
	maxJSON   int64
	advice    string // for a JSON part above maxJSON
	left      int64  // bytes for further files
}

func (r *formReader) read(form *Form, body io.Reader, boundary string) error {
	end := &endDetector{marker: []byte("--" + boundary + "--")}
	body = io.TeeReader(body, end)
	parts := multipart.NewReader(body, boundary)
	for {
		part, err := parts.NextRawPart()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return brokenForm(err)
		}
		if err := r.readPart(form, part); err != nil {
			return err
		}
	}
	if _, err := io.Copy(io.Discard, body); err != nil {
		return err
	}
	if !end.found() {
		return brokenForm(io.ErrUnexpectedEOF)
	}
	return nil
}

func (r *formReader) readPart(form *Form, part *multipart.Part) error {
	name := part.FormName()
	isJSON := name == r.req.endpoint.Body.FormPart
	switch encoding := part.Header.Get("Content-Transfer-Encoding"); {
	case encoding != "" && encoding != "binary" && encoding != "8bit" && encoding != "7bit":
		return refusal.New(wire.CodeUnsupportedType, "the part %q has a Content-Transfer-Encoding: send its bytes unchanged", Clip(name))
	case form.files[name] != "" || isJSON && form.JSON.Bytes != nil:
		return refusal.New(wire.CodeBadRequest, "the form has two parts named %q: give each file its own name", Clip(name))
	case isJSON:
		exceeded := refusal.New(wire.CodeTooLarge, "the part %q is larger than %d bytes. %s", name, r.maxJSON, r.advice)
		return form.JSON.fill(&partReader{part, r.maxJSON, exceeded}, r.maxJSON)
	case part.FileName() == "":
		return refusal.New(wire.CodeBadRequest, "the part %q is not a file, because it has no filename: send JSON in the part %q, "+
			"and files as in curl -F NAME=@PATH", Clip(name), r.req.endpoint.Body.FormPart)
	case len(form.files) == queue.MaxFiles:
		return refusal.New(wire.CodeTooLarge, "the form has more than %d files: pack them into an archive", queue.MaxFiles)
	}
	if err := queue.CheckFileName(name); err != nil {
		return FieldError("files", err.Error())
	}
	content := &partReader{part, r.left, r.filesTooLarge()}
	digest, err := r.submitter.StoreFile(r.req.Context, r.req.Namespace, content)
	form.files[name] = digest
	r.left = content.left
	return err
}

func (r *formReader) filesTooLarge() error {
	return refusal.New(wire.CodeTooLarge, "the files are larger than %d bytes in total: send smaller ones, or raise --max-files", r.submitter.Limits().Files)
}

func brokenForm(err error) error {
	if _, explained := errors.AsType[*refusal.Error](err); explained {
		return err
	}
	return refusal.New(wire.CodeBadRequest, "the form is incomplete or malformed: send it again (%.200s)", err)
}

// partReader limits the size of a part, and makes its errors those of the client.
type partReader struct {
	part     io.Reader
	left     int64
	tooLarge error
}

// Read implements io.Reader.
func (r *partReader) Read(p []byte) (int, error) {
	n, err := r.part.Read(p)
	r.left -= int64(n)
	if r.left < 0 {
		return 0, r.tooLarge
	}
	if err != nil && !errors.Is(err, io.EOF) {
		err = brokenForm(err)
	}
	return n, err
}

// endDetector checks that a form ends with its closing boundary. Package multipart also reports io.EOF for one that
// breaks off in the headers of a part, which would start a task without its last files.
type endDetector struct {
	marker, tail []byte
}

// Write implements io.Writer.
func (d *endDetector) Write(p []byte) (int, error) {
	keep := len(d.marker) + 64 // white space can follow
	d.tail = append(d.tail, p[max(0, len(p)-keep):]...)
	d.tail = append(d.tail[:0], d.tail[max(0, len(d.tail)-keep):]...)
	return len(p), nil
}

func (d *endDetector) found() bool { return bytes.HasSuffix(bytes.TrimSpace(d.tail), d.marker) }

// emptyDigest is the digest of no bytes.
const emptyDigest = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// UploadBlob works like Request.Upload for a blob with a known digest. Unlike a module, it can be empty.
func UploadBlob(req *Request, digest string, limit int64, types ...string) (io.Reader, error) {
	switch length := int64(req.HTTP.Request().Header.ContentLength()); {
	case digest == emptyDigest && length == 0:
		return UploadAgain(req, http.NoBody)
	case length > limit:
		return nil, refusal.New(wire.CodeTooLarge, "the blob is larger than %d bytes: to accept it, raise --max-files", limit)
	}
	return req.Upload(limit, types...)
}

// SendFile responds with a download, and closes the content afterwards. size is -1 if it is unknown. A task has chosen the
// bytes, so browsers must never render them as a page of this origin.
func SendFile(req *Request, name string, content io.ReadCloser, size int64) error {
	base := name[strings.LastIndexByte(name, '/')+1:]
	header := &req.HTTP.Response().Header
	header.Set(fiber.HeaderXContentTypeOptions, "nosniff")
	header.Set(fiber.HeaderContentSecurityPolicy, "sandbox; default-src 'none'")
	header.Set(fiber.HeaderContentDisposition, mime.FormatMediaType("attachment", map[string]string{"filename": base}))
	body := io.Reader(content)
	if size >= 0 {
		body = io.LimitReader(content, size)
	}
	return req.SendStream(http.StatusOK, wire.TypeBinary, body, size, func() { _ = content.Close() })
}
