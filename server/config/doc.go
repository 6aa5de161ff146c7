// Package config reads and checks the settings of a node, and the workers and links in its file.
//
// Every setting is one entry of the table in settings.go, with its name, default, bounds and
// description. The name is both the flag and the key in the YAML file. The environment variable is
// EDRI_ followed by the name in capitals. [Load] takes the first value that it finds, in this
// order:
//
//	flag  >  environment  >  YAML file  >  default
//
// Load remembers where each value came from, so that an error can name the place and
// [Effective.WriteYAML] can show it.
package config
