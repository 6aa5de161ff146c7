package store

import (
	"bytes"
	"errors"
	"os"

	"github.com/edri-io/edri/internal/fault"
)

// BoltSize returns how many bytes of an open file that nobody writes hold its content: bbolt
// makes files longer.
func BoltSize(file *os.File) (int64, error) {
	info, err := file.Stat()
	if err != nil {
		return 0, ioError("stat", file.Name(), err)
	}
	f, err := newBoltFile(file, file.Name(), info.Size())
	if err != nil {
		return 0, err
	}
	return int64(f.meta.highWater) * f.pageSize, nil
}

// TrimBolt cuts a file that nobody has open to its content.
func TrimBolt(seam fault.Seam, path string) error {
	return ioError("trim", path, seam.Do(fault.OpTruncate, path, func() error {
		file, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		size, err := BoltSize(file)
		if err == nil {
			err = file.Truncate(size) // if a crash undoes it, the file is longer again
		}
		return errors.Join(err, file.Close())
	}))
}

// BoltValue returns the value of a key in a bucket of a file that nobody writes, nil if it is not
// there. It reads only the pages on the way to it, and trusts none of them: bbolt may not come to
// an end where a page is damaged.
func BoltValue(path string, bucket, key []byte) (value []byte, err error) {
	err = withBoltFile(path, func(f *boltFile) error {
		header, flags, err := f.find(f.meta.root, bucket)
		if header == nil || err != nil {
			return err
		}
		if flags != flagBucket || len(header) < bucketHeader {
			return f.corrupt("bucket %q: flags %#x, %d bytes", bucket, flags, len(header))
		}
		if root := native.Uint64(header); root != 0 {
			value, _, err = f.find(root, key)
			return err
		}
		inline := page{buf: header[bucketHeader:]}
		if len(inline.buf) < pageHeader {
			return f.corrupt("bucket %q: bad inline page", bucket)
		}
		value, _, err = f.inLeaf(inline, key)
		return err
	})
	return value, err
}

// find returns the value of a key in the tree below a page, and the flags of its element.
func (f *boltFile) find(root pageID, key []byte) (value []byte, flags uint32, err error) {
	id := root
	for range maxDepth {
		p, err := f.read(id, nil)
		if err != nil {
			return nil, 0, err
		}
		if p.flags() == flagLeaf {
			return f.inLeaf(p, key)
		}
		if p.flags() != flagBranch || p.count() == 0 {
			return nil, 0, f.corrupt("page %d: flags %#x, %d elements, want a branch", id, p.flags(), p.count())
		}
		for i := range p.count() {
			least, child, _, ok := p.branchElem(i)
			if !ok {
				return nil, 0, f.corrupt("page %d: element %d of %d is outside its place", id, i, p.count())
			}
			if i > 0 && bytes.Compare(least, key) > 0 {
				break
			}
			id = child
		}
	}
	return nil, 0, f.corrupt("page %d: the tree is deeper than %d pages", root, maxDepth)
}

func (f *boltFile) inLeaf(p page, key []byte) (value []byte, flags uint32, err error) {
	for i := range p.count() {
		k, v, flags, _, ok := p.leafElem(i)
		if !ok {
			return nil, 0, f.corrupt("page %d: element %d of %d is outside its place", p.id, i, p.count())
		}
		if bytes.Equal(k, key) {
			return bytes.Clone(v), flags, nil
		}
	}
	return nil, 0, nil
}
