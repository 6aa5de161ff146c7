package traces

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	protocolHTTP = "http/protobuf"
	protocolGRPC = "grpc"

	defaultTimeout   = 10 * time.Second
	defaultFlushTime = 2 * time.Second
)

// settings say where spans go, and how.
type settings struct {
	protocol string
	url      *url.URL
	header   http.Header
	tls      *tls.Config
	gzip     bool
	timeout  time.Duration // of a batch, with its retries
	// flushTime is how long a program that ends waits for the collector.
	flushTime time.Duration
}

// variables are the environment.
type variables func(name string) string

// otlp returns a setting of the exporter and the name of its variable. The variable for traces comes first.
func (get variables) otlp(setting string) (value, name string) {
	for _, name = range []string{"OTEL_EXPORTER_OTLP_TRACES_" + setting, "OTEL_EXPORTER_OTLP_" + setting} {
		if value = strings.TrimSpace(get(name)); value != "" {
			break
		}
	}
	return value, name
}

// readSettings returns nil if nobody asks for traces. Its errors repeat no address or header: these may hold secrets.
func readSettings(get variables) (*settings, error) {
	exporters := strings.FieldsFunc(strings.ToLower(get("OTEL_TRACES_EXPORTER")), func(c rune) bool { return c == ',' || c == ' ' })
	endpoint, _ := get.otlp("ENDPOINT")
	switch {
	case strings.EqualFold(strings.TrimSpace(get("OTEL_SDK_DISABLED")), "true"), slices.Contains(exporters, "none"):
		return nil, nil
	case len(exporters) > 0 && !slices.Contains(exporters, "otlp"):
		return nil, fmt.Errorf("OTEL_TRACES_EXPORTER is %q: set it to otlp or none", strings.Join(exporters, ","))
	case endpoint == "" && len(exporters) > 0:
		return nil, errors.New("there is no default collector: set OTEL_EXPORTER_OTLP_ENDPOINT")
	case endpoint == "":
		return nil, nil
	}
	s := &settings{header: http.Header{}, tls: &tls.Config{}, timeout: defaultTimeout, flushTime: defaultFlushTime}
	for _, read := range []func(variables) error{s.readProtocol, s.readURL, s.readHeaders, s.readOptions, s.readTLS} {
		if err := read(get); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (s *settings) readProtocol(get variables) error {
	protocol, name := get.otlp("PROTOCOL")
	if s.protocol = cmp.Or(strings.ToLower(protocol), protocolHTTP); s.protocol != protocolHTTP && s.protocol != protocolGRPC {
		return fmt.Errorf("%s is %q: set it to %s or %s", name, protocol, protocolHTTP, protocolGRPC)
	}
	return nil
}

func (s *settings) readURL(get variables) (err error) {
	endpoint, name := get.otlp("ENDPOINT")
	if s.protocol == protocolGRPC && !strings.Contains(endpoint, "://") {
		scheme := "https://"
		if insecure, _ := get.otlp("INSECURE"); strings.EqualFold(insecure, "true") {
			scheme = "http://"
		}
		endpoint = scheme + endpoint
	}
	if s.url, err = url.Parse(endpoint); err != nil || s.url.Scheme != "http" && s.url.Scheme != "https" || s.url.Hostname() == "" {
		return fmt.Errorf("%s is no URL: write it as http://HOST:PORT or https://HOST:PORT", name)
	}
	switch {
	case s.protocol == protocolGRPC:
		s.url.Path = "/opentelemetry.proto.collector.trace.v1.TraceService/Export"
	case name == "OTEL_EXPORTER_OTLP_ENDPOINT":
		s.url = s.url.JoinPath("v1/traces")
	}
	return nil
}

func (s *settings) readHeaders(get variables) error {
	headers, name := get.otlp("HEADERS")
	for pair := range strings.SplitSeq(headers, ",") {
		if strings.TrimSpace(pair) == "" {
			continue
		}
		key, value, ok := strings.Cut(pair, "=")
		value, err := url.PathUnescape(value)
		if key = strings.TrimSpace(key); !ok || err != nil || key == "" || strings.ContainsAny(key, " :") {
			return fmt.Errorf("%s is invalid: write it as NAME=VALUE,NAME=VALUE with percent-encoded values", name)
		}
		s.header.Set(key, strings.TrimSpace(value))
	}
	return nil
}

func (s *settings) readOptions(get variables) error {
	compression, name := get.otlp("COMPRESSION")
	if s.gzip = compression == "gzip"; !s.gzip && compression != "" && compression != "none" {
		return fmt.Errorf("%s is %q: set it to gzip or none", name, compression)
	}
	if timeout, name := get.otlp("TIMEOUT"); timeout != "" {
		ms, err := strconv.ParseUint(timeout, 10, 31)
		if err != nil {
			return fmt.Errorf("%s is %q: set it to a number of milliseconds", name, timeout)
		}
		s.timeout = cmp.Or(time.Duration(ms)*time.Millisecond, defaultTimeout)
	}
	// OpenTelemetry's SDK reads this variable too. It ignores an invalid value, and takes 0 as no limit.
	if ms, err := strconv.ParseUint(get("OTEL_BSP_EXPORT_TIMEOUT"), 10, 31); err == nil && ms > 0 {
		s.flushTime = time.Duration(ms) * time.Millisecond
	}
	return nil
}

func (s *settings) readTLS(get variables) error {
	if file, name := get.otlp("CERTIFICATE"); file != "" {
		authorities, err := os.ReadFile(file)
		if err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
		if s.tls.RootCAs = x509.NewCertPool(); !s.tls.RootCAs.AppendCertsFromPEM(authorities) {
			return fmt.Errorf("%s: %s has no certificate in PEM", name, file)
		}
	}
	file, name := get.otlp("CLIENT_CERTIFICATE")
	key, _ := get.otlp("CLIENT_KEY")
	if file == "" && key == "" {
		return nil
	}
	// The files may be renewed, so each connection reads them again.
	s.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(file, key)
		return &pair, err
	}
	if _, err := s.tls.GetClientCertificate(nil); err != nil {
		return fmt.Errorf("read %s and its key: %w", name, err)
	}
	return nil
}
