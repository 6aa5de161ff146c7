package access

// A credential's id is one of these bytes, and then its hash. Rows have such ids.
const (
	credentialToken = 't'
	credentialKey   = 'k'
)

// TokenCredential returns the id of a token. It does not reveal the token.
func TokenCredential(token string) string {
	hash := HashToken(token)
	return string(credentialToken) + string(hash[:])
}

// KeyCredential returns the id of a certificate's key.
func KeyCredential(key Key) string { return string(credentialKey) + string(key[:]) }

// CredentialRevoked reports whether the token with an id is deleted, or the key revoked. An expired token does not count.
func (a *Access) CredentialRevoked(id string) bool {
	if len(id) != 1+len(Key{}) {
		return false
	}
	hash := Key([]byte(id[1:]))
	if id[0] == credentialKey {
		return a.Revoked(hash)
	}
	_, exists := a.known.Load().tokens[hash[0]][hash]
	return !exists
}
