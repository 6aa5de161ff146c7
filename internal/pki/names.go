package pki

import (
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
)

// maxNameBytes is the length that common names may have.
const maxNameBytes = 63

var (
	holderName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)
	hostName   = regexp.MustCompile(`^(\*\.)?([A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?\.)*[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?$`)
	lastDigits = regexp.MustCompile(`(^|\.)[0-9]+$`)
)

// CheckName says why a node or a client cannot have the name.
func CheckName(name string) error {
	switch {
	case name == "":
		return errors.New("the name is empty")
	case len(name) > maxNameBytes:
		return fmt.Errorf("the name has %d bytes: more than %d", len(name), maxNameBytes)
	case !holderName.MatchString(name):
		return fmt.Errorf("the name %q: must be letters, digits, '.', '_' and '-', a letter or digit first", name)
	}
	return nil
}

// CheckHostname says why a certificate cannot have the host. Beside names and addresses it may be
// a pattern such as *.example.org.
func CheckHostname(host string) error {
	switch {
	case net.ParseIP(host) != nil:
		return nil
	case host == "":
		return errors.New("a host is empty")
	case len(host) > 253 || !hostName.MatchString(host) || lastDigits.MatchString(host):
		hint := ""
		if strings.ContainsAny(host, ":/") {
			hint = ", without a port"
		}
		return fmt.Errorf("host %q: must be a name such as n1.example.org or an IP address%s", host, hint)
	}
	return nil
}
