package web

import (
	"bytes"
	"compress/gzip"
	"embed"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"
)

// dist is the output of `npm run build`. It is committed so that building the program requires only Go. CI rebuilds it
// and compares.
//
//go:embed all:dist
var dist embed.FS

// ContentSecurityPolicy lets the page load only its own files. It allows WebSocket connections to any host, because the
// addresses of peers are not known in advance. A policy cannot restrict WebRTC.
const ContentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
	"connect-src 'self' ws: wss:; manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// contentTypes covers the files of a build. The system's MIME table is not used because it differs between machines.
var contentTypes = map[string]string{
	".css":  "text/css; charset=utf-8",
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".svg":  "image/svg+xml",
}

// download is the single-file version of the page. Its inline script violates the policy, so it is served only as an
// attachment.
const download = "carol.html"

// file is a file of the page with its response headers.
type file struct {
	plain        []byte
	compressed   func() []byte // computed on first use; nil if compression saves nothing
	contentType  string
	cacheControl string
	disposition  string // empty unless the file is a download
}

// Handler returns a handler that serves index.html at / and the files that it loads, and 404 for any other path. It is
// safe for concurrent use.
func Handler() (http.Handler, error) {
	files := make(map[string]*file)
	err := fs.WalkDir(dist, "dist", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := dist.ReadFile(name)
		if err != nil {
			return err
		}
		f, err := prepare(strings.TrimPrefix(name, "dist/"), data)
		if err != nil {
			return err
		}
		files[strings.TrimPrefix(name, "dist")] = f
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("web: reading the page: %w", err)
	}
	if files["/index.html"] == nil {
		return nil, fmt.Errorf("web: the program was built without its page: run npm run build in aggregator/web first")
	}
	files["/"] = files["/index.html"]
	return handler(files), nil
}

// prepare sets a file's response headers. Files in assets/ have a content hash in their name, so they can be cached
// forever.
func prepare(name string, data []byte) (*file, error) {
	f := &file{plain: data, contentType: contentTypes[path.Ext(name)], cacheControl: "no-cache"}
	if name == download {
		f.disposition = `attachment; filename="` + download + `"`
	}
	if f.contentType == "" {
		return nil, fmt.Errorf("%s: unknown file type: add it to contentTypes", name)
	}
	if strings.HasPrefix(name, "assets/") {
		f.cacheControl = "public, max-age=31536000, immutable"
	}
	f.compressed = sync.OnceValue(func() []byte { return compress(data) })
	return f, nil
}

// compress gzips data. It returns nil if that saves nothing or fails, and the file is then sent uncompressed.
func compress(data []byte) []byte {
	var b bytes.Buffer
	w, err := gzip.NewWriterLevel(&b, gzip.BestCompression)
	if err == nil {
		_, err = w.Write(data)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil || b.Len() >= len(data) {
		return nil
	}
	return b.Bytes()
}

type handler map[string]*file

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", ContentSecurityPolicy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("Cross-Origin-Opener-Policy", "same-origin")
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		header.Set("Allow", "GET, HEAD")
		http.Error(w, "the page is read-only: use GET or HEAD", http.StatusMethodNotAllowed)
		return
	}
	f := h[r.URL.Path]
	if f == nil {
		http.Error(w, "no such page: the page is at / and the API at /api/v1", http.StatusNotFound)
		return
	}
	header.Set("Content-Type", f.contentType)
	header.Set("Cache-Control", f.cacheControl)
	header.Set("Vary", "Accept-Encoding")
	if f.disposition != "" {
		header.Set("Content-Disposition", f.disposition)
	}
	body := f.plain
	if acceptsGzip(r.Header.Get("Accept-Encoding")) {
		if compressed := f.compressed(); compressed != nil {
			header.Set("Content-Encoding", "gzip")
			body = compressed
		}
	}
	header.Set("Content-Length", strconv.Itoa(len(body)))
	if r.Method == http.MethodHead {
		return
	}
	_, _ = w.Write(body) // fails only if the client has disconnected
}

// acceptsGzip reports whether an Accept-Encoding header allows gzip.
func acceptsGzip(accepted string) bool {
	for part := range strings.SplitSeq(accepted, ",") {
		coding, quality, _ := strings.Cut(strings.TrimSpace(part), ";")
		if strings.TrimSpace(coding) != "gzip" {
			continue
		}
		q, found := strings.CutPrefix(strings.ReplaceAll(quality, " ", ""), "q=")
		if !found {
			return true
		}
		weight, err := strconv.ParseFloat(q, 64)
		return err == nil && weight > 0
	}
	return false
}
