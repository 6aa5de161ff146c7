package payload

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/textfile"
)

// TransactionText reads a transaction from the file in args, or from standard input if args is empty.
func TransactionText(a *app.App, args []string) ([]byte, error) {
	path := "-"
	if len(args) > 0 {
		path = args[0]
	}
	text, err := ReadInput(a, "the transaction", path)
	return textfile.Unmark(text), err
}

type transactionJSON struct {
	If   []conditionJSON `json:"if"`
	Then []stepJSON      `json:"then"`
	Else []stepJSON      `json:"else"`
}

type conditionJSON struct {
	keyJSON
	Exists *bool `json:"exists"`
	valueJSON
}

type stepJSON struct {
	Put    *putJSON    `json:"put"`
	Delete *deleteJSON `json:"delete"`
	Get    *keyJSON    `json:"get"`
}

type keyJSON struct {
	Bucket   string          `json:"bucket"`
	Key      string          `json:"key"`
	Revision *event.Position `json:"revision"`
}

type valueJSON struct {
	Value       *string `json:"value"`
	ValueBase64 []byte  `json:"value_base64"`
}

type putJSON struct {
	keyJSON
	valueJSON
	ContentType string  `json:"content_type"`
	TTL         *string `json:"ttl"`
}

type deleteJSON struct {
	keyJSON
	Purge bool `json:"purge"`
}

// ParseTransaction parses the JSON of a key-value transaction. bucket is the default bucket of its keys.
func ParseTransaction(text []byte, bucket string) (client.KeyTxn, error) {
	var j transactionJSON
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&j); err != nil {
		return client.KeyTxn{}, cli.Usagef("the transaction: %w", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return client.KeyTxn{}, cli.Usagef("the transaction: unexpected text after the JSON object")
	}
	if refused, ok := errors.AsType[*event.Error](event.CheckJSONText(text)); ok {
		return client.KeyTxn{}, cli.Usagef("the transaction: %s; give a binary value as value_base64", refused.Message)
	}
	var t client.KeyTxn
	for i, c := range j.If {
		condition, err := c.parse(bucket)
		if err != nil {
			return t, cli.Usagef("if[%d]: %w", i, err)
		}
		t.If = append(t.If, condition)
	}
	var err error
	if t.Then, err = parseSteps("then", j.Then, bucket); err != nil {
		return t, err
	}
	t.Otherwise, err = parseSteps("else", j.Else, bucket)
	return t, err
}

func (k keyJSON) in(bucket string) string {
	return cmp.Or(k.Bucket, bucket)
}

func (v valueJSON) bytes() []byte {
	if v.Value != nil {
		return []byte(*v.Value)
	}
	return v.ValueBase64
}

func (v valueJSON) given() bool { return v.Value != nil || v.ValueBase64 != nil }

func (c conditionJSON) parse(bucket string) (client.KeyCondition, error) {
	given := 0
	for _, is := range []bool{c.Revision != nil, c.Exists != nil, c.given()} {
		if is {
			given++
		}
	}
	switch bucket = c.in(bucket); {
	case given != 1:
		return client.KeyCondition{}, errors.New("give exactly one of revision, exists and value")
	case c.Revision != nil:
		return client.KeyAt(bucket, c.Key, *c.Revision), nil
	case c.Exists != nil:
		return client.KeyExists(bucket, c.Key, *c.Exists), nil
	}
	return client.KeyHas(bucket, c.Key, c.bytes()), nil
}

func parseSteps(name string, list []stepJSON, bucket string) ([]client.KeyStep, error) {
	var steps []client.KeyStep
	for i, s := range list {
		step, err := s.parse(bucket)
		if err != nil {
			return nil, cli.Usagef("%s[%d]: %w", name, i, err)
		}
		steps = append(steps, step)
	}
	return steps, nil
}

func (s stepJSON) parse(bucket string) (client.KeyStep, error) {
	switch {
	case s.Put != nil && s.Delete == nil && s.Get == nil:
		o := client.PutOptions{ContentType: s.Put.ContentType, Expected: s.Put.Revision}
		if s.Put.TTL != nil {
			var err error
			if o.TTL, err = event.ParseDuration(*s.Put.TTL); err != nil || o.TTL < 0 {
				return client.KeyStep{}, fmt.Errorf("ttl %q: is not a duration such as 90s or 1d", *s.Put.TTL)
			}
			o.TTL = cmp.Or(o.TTL, client.NoTTL)
		}
		if err := event.CheckData(o.ContentType, s.Put.bytes()); err != nil {
			return client.KeyStep{}, err
		}
		return client.PutKey(s.Put.in(bucket), s.Put.Key, s.Put.bytes(), o), nil
	case s.Delete != nil && s.Put == nil && s.Get == nil:
		return client.DeleteKey(s.Delete.in(bucket), s.Delete.Key, client.DeleteOptions{Expected: s.Delete.Revision, Purge: s.Delete.Purge}), nil
	case s.Get != nil && s.Put == nil && s.Delete == nil:
		return client.GetKey(s.Get.in(bucket), s.Get.Key), nil
	}
	return client.KeyStep{}, errors.New("give exactly one of put, delete and get")
}
