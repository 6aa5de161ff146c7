package decider

import (
	"encoding/json"
	"fmt"
	"reflect"
)

// A state may have one pointer or map in two places, such as a list and an index. JSON makes two values of it, and
// Evolve would then change only one. So a snapshot lists such places.

// findShared returns a JSON object that maps the path of each repeated pointer or map to its first path, or nil.
func findShared(state any) json.RawMessage {
	first, shared := map[reference]string{}, map[string]string{}
	walk(reflect.ValueOf(state).Elem(), "", func(path string, v reflect.Value) (descend, isSet bool) {
		r := reference{address: v.Pointer(), typ: v.Type()}
		if earlier, isRepeated := first[r]; isRepeated {
			shared[path] = earlier
			return false, false
		}
		first[r] = path
		return true, false
	})
	if len(shared) == 0 {
		return nil
	}
	encoded, _ := json.Marshal(shared) // strings always have JSON
	return encoded
}

// shareAgain restores the result of findShared in a decoded state. It returns false if that does not fit.
func shareAgain(state any, encoded json.RawMessage) bool {
	if encoded == nil {
		return true
	}
	var shared map[string]string
	if json.Unmarshal(encoded, &shared) != nil {
		return false
	}
	root, parts := reflect.ValueOf(state).Elem(), map[string]reflect.Value{}
	walk(root, "", func(path string, v reflect.Value) (descend, isSet bool) {
		parts[path] = v
		return true, false
	})
	walk(root, "", func(path string, v reflect.Value) (descend, isSet bool) {
		earlier, isRepeated := shared[path]
		first := parts[earlier]
		if !isRepeated || !first.IsValid() || first.Type() != v.Type() {
			return true, false
		}
		v.Set(first)
		delete(shared, path)
		return false, true
	})
	return len(shared) == 0
}

// walk visits the pointers and maps in a settable value. It reports whether visit has set one that is part of v itself.
func walk(v reflect.Value, path string, visit func(path string, v reflect.Value) (descend, isSet bool)) (isSet bool) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Map:
		if v.IsNil() {
			return false
		}
		descend, isSet := visit(path, v)
		switch {
		case descend && v.Kind() == reflect.Pointer:
			walk(v.Elem(), path+"*", visit)
		case descend:
			for key, item := range v.Seq2() {
				item = settable(item)
				if walk(item, fmt.Sprintf("%s/%q", path, fmt.Sprint(key)), visit) {
					v.SetMapIndex(key, item)
				}
			}
		}
		return isSet
	case reflect.Interface:
		if v.IsNil() {
			return false
		}
		item := settable(v.Elem())
		if walk(item, path, visit) {
			v.Set(item)
			return true
		}
	case reflect.Slice, reflect.Array:
		for n := range v.Len() {
			isSet = walk(v.Index(n), fmt.Sprint(path, "/", n), visit) || isSet
		}
	case reflect.Struct:
		for field, item := range v.Fields() {
			if field.IsExported() || field.Anonymous && item.Kind() == reflect.Struct {
				isSet = walk(item, path+"/"+field.Name, visit) || isSet
			}
		}
	}
	return isSet
}

func settable(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	return copied
}
