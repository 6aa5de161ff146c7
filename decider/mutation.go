package decider

import (
	"hash/maphash"
	"math"
	"reflect"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
)

// changedInitials has the addresses of the Initial functions whose shared value was changed. That value stays wrong
// until the process exits.
var changedInitials sync.Map

// guardInitial calls f. It fails if Initial returns a shared value, and f or an earlier call has changed that value.
func (d *Decider[S, C, E]) guardInitial(f func() error) (err error) {
	if d.Initial == nil {
		return f()
	}
	unused := d.Initial()
	before, initial := imageOf(&unused), reflect.ValueOf(d.Initial).Pointer()
	defer func() { // also after a panic of Evolve
		if imageOf(&unused) != before {
			changedInitials.Store(initial, true)
		}
		if _, isChanged := changedInitials.Load(initial); isChanged {
			err = event.Errorf(event.CodeInvalid, "Evolve or Decide has changed a value that all aggregates share: let Initial return a new value in each call")
		}
	}()
	return f()
}

var imageSeed = maphash.MakeSeed()

// imageOf returns a number that changes if anything changes that the pointer leads to.
func imageOf(pointer any) uint64 {
	i := image{seen: map[reference]bool{}}
	i.hash(reflect.ValueOf(pointer))
	return i.sum
}

// reference identifies what a pointer, a map or a slice refers to.
type reference struct {
	address  uintptr
	capacity int
	typ      reflect.Type
}

// image adds the content of each reference to a sum once, so cycles and the order of maps do not matter.
type image struct {
	seen map[reference]bool
	sum  uint64
}

func mix(a, b uint64) uint64 { return maphash.Comparable(imageSeed, [2]uint64{a, b}) }

func (i *image) hash(v reflect.Value) (h uint64) {
	switch kind := v.Kind(); {
	case v.CanInt():
		return uint64(v.Int())
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return math.Float64bits(v.Float())
	case kind == reflect.Bool && v.Bool():
		return 1
	case kind == reflect.String:
		return maphash.String(imageSeed, v.String())
	case kind == reflect.Interface && !v.IsNil():
		return mix(maphash.Comparable(imageSeed, v.Elem().Type()), i.hash(v.Elem()))
	case kind == reflect.Struct:
		for n := range v.NumField() {
			h = mix(h, i.hash(v.Field(n)))
		}
	case kind == reflect.Array:
		return i.hashItems(v)
	case kind == reflect.Slice:
		return mix(i.follow(v, v.Cap()), uint64(v.Len()))
	case kind == reflect.Map, kind == reflect.Pointer && v.Type() != reflect.TypeFor[*time.Location](): // a zone loads itself lazily
		return i.follow(v, 0)
	}
	return h
}

// follow adds the content of a reference to the sum, and returns its address.
func (i *image) follow(v reflect.Value, capacity int) uint64 {
	r := reference{v.Pointer(), capacity, v.Type()}
	if v.IsNil() || i.seen[r] {
		return uint64(r.address)
	}
	i.seen[r] = true
	var content uint64
	switch v.Kind() {
	case reflect.Pointer:
		content = i.hash(v.Elem())
	case reflect.Slice:
		content = i.hashItems(v.Slice(0, capacity)) // append writes into the spare capacity
	default:
		for entries := v.MapRange(); entries.Next(); {
			content += mix(i.hash(entries.Key()), i.hash(entries.Value()))
		}
	}
	i.sum += mix(uint64(r.address), content)
	return uint64(r.address)
}

func (i *image) hashItems(v reflect.Value) (h uint64) {
	for n := range v.Len() {
		h = mix(h, i.hash(v.Index(n)))
	}
	return h
}
