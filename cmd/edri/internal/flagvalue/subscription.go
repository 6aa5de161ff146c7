package flagvalue

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/event"
)

// The functions here make flags and output of the fields of a subscription, by the types of
// their values.

// FieldVar makes a flag of a field. Its default is the field's value.
func FieldVar(flags *pflag.FlagSet, f event.SubscriptionField) {
	name, usage := f.Flag(), f.Help()
	switch v := f.Value.(type) {
	case *string:
		if strings.HasPrefix(name, "stream") || name == "where" {
			SelectVar(flags, v, name, usage)
			return
		}
		flags.StringVar(v, name, *v, usage)
	case *int:
		flags.IntVar(v, name, *v, usage)
	case *uint32:
		flags.Uint32Var(v, name, *v, usage)
	case *int64:
		flags.Var((*sizeFlag)(v), name, usage)
	case *time.Duration:
		DurationVar(flags, v, name, *v, usage)
	case *[]time.Duration:
		flags.Var(&durationsFlag{list: v}, name, usage)
	default:
		panic(fmt.Sprintf("field %s: no flag for a %T", f.Name, v))
	}
}

// sizeFlag is a number of bytes, with a unit or without.
type sizeFlag int64

var _ pflag.Value = (*sizeFlag)(nil)

// String implements pflag.Value.
func (f *sizeFlag) String() string { return event.FormatSize(int64(*f)) }

// Set implements pflag.Value.
func (f *sizeFlag) Set(s string) error {
	n, err := event.ParseSize(s)
	if err != nil || n == 0 {
		return errors.New("is not a size such as 500MiB or 10GiB")
	}
	*f = sizeFlag(n)
	return nil
}

// Type implements pflag.Value.
func (*sizeFlag) Type() string { return "size" }
