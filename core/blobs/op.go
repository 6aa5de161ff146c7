package blobs

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/wire"
)

// op is the message of all operations. Each operation uses only some of the fields.
type op struct {
	blob.Upload
	blob.Options
	index  int
	data   []byte
	origin uint64 // of the claim that a deletion releases
	rename string // the blob's name, if it differs from that of the upload
}

func (o *op) encode() []byte {
	b := make([]byte, 0, len(o.data)+len(o.Name)+256)
	b = wire.AppendBytes(b, 1, o.Name)
	b = wire.AppendBytes(b, 2, o.Key)
	b = wire.AppendBytes(b, 3, o.Type)
	b = wire.AppendUint(b, 4, uint64(o.Size))
	b = wire.AppendBytes(b, 5, o.SHA256)
	b = wire.AppendUint(b, 6, uint64(o.TTL))
	b = wire.AppendBytes(b, 7, o.WithRun)
	b = wire.AppendUint(b, 8, uint64(o.index))
	b = wire.AppendUint(b, 10, o.origin)
	b = wire.AppendBytes(b, 11, o.rename)
	return wire.AppendBytes(b, 9, o.data)
}

func decodeOp(b []byte) (o op, err error) {
	var ttl int64
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.Name)
		case 2:
			f.SetString(&o.Key)
		case 3:
			f.SetString(&o.Type)
		case 4:
			f.SetInt64(&o.Size)
		case 5:
			f.SetString(&o.SHA256)
		case 6:
			f.SetInt64(&ttl)
		case 7:
			f.SetString(&o.WithRun)
		case 8:
			f.SetInt(&o.index)
		case 9:
			f.SetBytes(&o.data)
		case 10:
			f.SetUint64(&o.origin)
		case 11:
			f.SetString(&o.rename)
		default:
			f.Unknown()
		}
	}
	o.TTL = time.Duration(ttl)
	return o, f.Err()
}

func (o *op) blobID() string { return blob.ID(cmp.Or(o.rename, o.Name), o.SHA256) }

func (o *op) blobKey() string { return kindBlob + o.blobID() }
