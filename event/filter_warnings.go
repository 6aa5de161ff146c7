package event

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// commonAttributes are those that CloudEvents and edri define.
var commonAttributes = []string{
	attrID, attrSource, attrType, attrSpecVersion, attrSubject, attrTime, attrDataContentType, attrDataSchema,
	AttrKind, AttrCorrelation, AttrCausation, AttrPartitionKey, AttrTraceParent, AttrTraceState,
}

// otherNames are names that people give to common attributes.
var otherNames = map[string]string{
	"stream": attrSubject, "eventid": attrID, "eventtype": attrType, "timestamp": attrTime,
	"contenttype": attrDataContentType, "mediatype": attrDataContentType, "schema": attrDataSchema,
	"kind": AttrKind, "correlation": AttrCorrelation, "causation": AttrCausation, "partition": AttrPartitionKey,
}

// Warnings returns reasons why a valid filter may select nothing. The filter may name an attribute
// that few events have (such as stream), use a wildcard, or require two values at once. Each
// warning is a sentence that suggests a fix.
func (f *Filter) Warnings() []string {
	found := map[string]bool{}
	f.warn(found)
	return slices.Sorted(maps.Keys(found))
}

func (f *Filter) warn(found map[string]bool) {
	for dialect, pairs := range map[string]map[string]string{"exact": f.Exact, "prefix": f.Prefix, "suffix": f.Suffix} {
		for name, want := range pairs {
			if meant := commonAttribute(name); meant != name {
				found[unusualAttribute(name, meant)] = true
			}
			if begin, ok := strings.CutSuffix(want, "*"); ok && dialect != "suffix" {
				found[fmt.Sprintf(`filter: the * in %s %s stands for itself alone; for every %s that begins so, write {"prefix":{%q:%q}}`,
					name, quote(want), name, name, begin)] = true
			}
		}
	}
	if f.All != nil {
		f.contradictions(map[string]string{}, found)
	}
	for _, list := range [][]Filter{f.All, f.Any} {
		for i := range list {
			list[i].warn(found)
		}
	}
	if f.Not != nil {
		f.Not.warn(found)
	}
}

func unusualAttribute(name, meant string) string {
	remedy := fmt.Sprintf("for the usual one write %q", meant)
	if name == "stream" {
		remedy = "to select streams, set stream or stream_prefix of the subscription instead"
	}
	return fmt.Sprintf("filter: only events whose producer set an extension %q have this attribute; %s", name, remedy)
}

// contradictions finds attributes that must have two values at once. must has those that
// the filters around f ask for.
func (f *Filter) contradictions(must map[string]string, found map[string]bool) {
	for name, want := range f.Exact {
		if other, ok := must[name]; ok && other != want {
			values := []string{quote(other), quote(want)}
			slices.Sort(values)
			found[fmt.Sprintf("filter: no event has both %s %s and %s %s; where one is enough, write any instead of all",
				name, values[0], name, values[1])] = true
		}
		must[name] = want
	}
	for i := range f.All {
		f.All[i].contradictions(must, found)
	}
}

// commonAttribute returns the common attribute that a name probably stands for, and the name
// itself if there is none.
func commonAttribute(name string) string {
	if slices.Contains(commonAttributes, name) {
		return name
	}
	if meant, ok := otherNames[name]; ok {
		return meant
	}
	for _, common := range commonAttributes {
		if len(common) > 2 && isMisspelt(name, common) {
			return common
		}
	}
	return name
}

// isMisspelt reports whether one letter of b is wrong, missing or too much in a, or two
// that stand side by side are exchanged.
func isMisspelt(a, b string) bool {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return len(a) <= 1 && len(b) <= 1 || len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
}
