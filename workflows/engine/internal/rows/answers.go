package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/wire"
)

// AnswersRow encodes the row with a workflow's answers about changed calls. The stored layout is:
//
//	version | uvarint count | for each answer, oldest first: text name | text same as | uvarint until
func AnswersRow(answers []changes.Answer) []byte {
	row := binary.AppendUvarint([]byte{Version}, uint64(len(answers)))
	for _, a := range answers {
		row = wire.AppendText(wire.AppendText(row, a.Name), a.SameAs)
		row = binary.AppendUvarint(row, uint64(a.Until))
	}
	return row
}

// ParseAnswers is the inverse of AnswersRow. A missing row has no answers.
func ParseAnswers(row []byte) (answers []changes.Answer, _ error) {
	if row == nil {
		return nil, nil
	}
	b := wire.ReadRow(row)
	b.Version(Version)
	for range min(b.Uvarint(), uint64(len(row))) {
		answers = append(answers, changes.Answer{Name: string(b.Text()), SameAs: string(b.Text()), Until: int64(b.Uvarint())})
	}
	return answers, b.Done(ErrCorrupt, "answers about changed calls")
}
