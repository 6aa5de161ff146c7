package explain

import "strconv"

// NamedPrincipal returns a principal with the person's name, if there is one. Users can often choose their names,
// so the name comes second and in quotes: it cannot pass for a principal.
func NamedPrincipal(principal, name string) string {
	if name == "" {
		return principal
	}
	return principal + " " + strconv.Quote(name)
}
