package aws

import (
	"net/http"
	"strings"
)

// metadataWriter passes on the names of an object's metadata in lower case, as S3 stores them. SDKs
// take them from the names of headers, whose case net/http changes.
type metadataWriter struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w metadataWriter) WriteHeader(status int) {
	h := w.Header()
	for name, values := range h { // order: each header is renamed alone
		if strings.HasPrefix(name, "X-Amz-Meta-") {
			delete(h, name)
			h[strings.ToLower(name)] = values
		}
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap returns the writer for an http.ResponseController.
func (w metadataWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
