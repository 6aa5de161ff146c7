package wire

// pieceField is the number of data, both in OfferFilesRequest and in ReadFileResponse.
const pieceField = 4

// CutPiece takes the field data out of an OfferFilesRequest or a ReadFileResponse, without copying it. others
// is the rest of the message. piece is a ReadFileResponse with the data. piece and data share the memory of b.
func CutPiece(b []byte) (others, piece, data []byte, err error) {
	for f := Walk(b); ; b = f.rest {
		if !f.Next() {
			return others, piece, data, f.Err()
		}
		field := b[:len(b)-len(f.rest)]
		if value, ok := f.Bytes(pieceField); ok {
			piece, data = field, value
		} else {
			others = append(others, field...)
		}
	}
}
