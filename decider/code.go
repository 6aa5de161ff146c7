package decider

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"reflect"
	"runtime"
	"sync"
)

// code identifies the code that computes the state. Go cannot show which functions and constants Evolve uses, so each
// build of a program counts as other code. The names tell the deciders of one program apart.
func (d *Decider[S, C, E]) code() string {
	parts := []string{programHash(), nameOfFunc(d.Evolve), reflect.TypeFor[S]().String()}
	for _, t := range d.Events {
		each := t.Describe()
		parts = append(parts, each.Name, each.Data.String())
	}
	encoded, _ := json.Marshal(parts) // strings always have JSON
	return digestOf(encoded)
}

func nameOfFunc(f any) string { return runtime.FuncForPC(reflect.ValueOf(f).Pointer()).Name() }

// programHash is random if the program cannot read its own file. The process then trusts only its own snapshots.
var programHash = sync.OnceValue(func() string {
	file, err := openProgram()
	if err != nil {
		return rand.Text()
	}
	defer func() { _ = file.Close() }()
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return rand.Text()
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
})

func openProgram() (*os.File, error) {
	if file, err := os.Open("/proc/self/exe"); err == nil { // a deploy may have replaced the file at the program's path
		return file, nil
	}
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}
