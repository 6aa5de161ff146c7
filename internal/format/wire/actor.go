package wire

// withActor begins a row that has the principal before it who gave the thing its settings. No other
// row begins so.
const withActor = 2

// AppendActor begins a row whose version is 1 with a principal; empty: with nothing.
//
//	2 | uvarint length, principal | row
func AppendActor(dst, actor []byte) []byte {
	if len(actor) == 0 {
		return dst
	}
	return AppendText(append(dst, withActor), actor)
}

// CutActor returns the principal and the row behind it. Both alias the row.
func CutActor(row []byte) (actor, rest []byte) {
	r := ReadRow(row)
	if r.Byte() != withActor {
		return nil, row
	}
	if actor = r.Text(); len(actor) == 0 {
		return nil, nil // no row: AppendActor writes none
	}
	return actor, r.Rest()
}
