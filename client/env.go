package client

import (
	"context"
	"os"
	"strings"
)

// FromEnv returns the Config that the environment describes, as it does for the command edri:
//
//	EDRI_URL         Servers, with commas between them
//	EDRI_TLS         the folder of certificates; see TLSFolder
//	EDRI_TOKEN_FILE  the file of the token; see TokenFile
//	EDRI_TOKEN       the token itself, which overrides EDRI_TOKEN_FILE
//
// If none is set, it returns the zero Config. [New] returns the error of a folder or file that
// cannot be read, so that a program needs one line:
//
//	c, err := client.New(client.FromEnv())
func FromEnv() Config {
	var cfg Config
	if servers := os.Getenv("EDRI_URL"); servers != "" {
		cfg.Servers = strings.Split(servers, ",")
	}
	if dir := os.Getenv("EDRI_TLS"); dir != "" {
		cfg.TLS, cfg.err = TLSFolder(dir)
	}
	if token := os.Getenv("EDRI_TOKEN"); token != "" {
		cfg.Token = func(context.Context) (string, error) { return token, nil }
	} else if path := os.Getenv("EDRI_TOKEN_FILE"); path != "" && cfg.err == nil {
		cfg.Token, cfg.err = TokenFile(path)
	}
	return cfg
}
