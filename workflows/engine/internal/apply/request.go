package apply

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// RequestEnded gives a waiting run the response to its request, or tells it that the request has expired.
func (m *Machine) RequestEnded(tx *core.Tx, request event.Position, end router.RequestEnd) error {
	row, err := tx.Get(rows.NumberKey(rows.KindPosition, uint64(request)))
	if row == nil || err != nil {
		return err
	}
	number, seq, err := rows.ParsePair(row, "request of a run")
	if err != nil {
		return err
	}
	tx.Delete(rows.NumberKey(rows.KindPosition, uint64(request)))
	tx.Delete(rows.PairKey(rows.KindRequest, number, seq))
	return m.within(tx, func(x *execution) error { return x.responded(number, seq, request, end) })
}

// responded gives a run the response to its request, or tells the run that the request has expired. The caller has
// already deleted the request's rows.
func (x *execution) responded(number, seq uint64, request event.Position, end router.RequestEnd) error {
	r, err := x.runs.Run(number)
	if err != nil {
		return err
	}
	if r == nil || r.Status != rows.StatusRunning {
		return fmt.Errorf("%w: request of run %d, which has ended", rows.ErrCorrupt, number)
	}
	r.Open--
	if end.Response == 0 {
		rows.Deliver(x.tx, r, run.KindRequestExpired, history.SeqData(seq))
		return x.calls.AdoptRequest(r, seq, request)
	}
	response, err := history.EventJSON(end.Event)
	if err != nil {
		return err
	}
	if len(response) > history.MaxEventJSON {
		if response, err = withoutData(end, len(response)); err != nil {
			return err
		}
	}
	var data jsonwrite.Object
	data.Number("seq", seq).Number("position", uint64(end.Response)).JSON("response", response)
	rows.Deliver(x.tx, r, run.KindResponse, data.Done())
	return nil
}

// withoutData replaces the data of a response that is too large for a history. The new data is an error
// (application/problem+json) that makes the request fail permanently.
func withoutData(end router.RequestEnd, size int) ([]byte, error) {
	e, err := event.DecodeEvent(end.Event)
	if err != nil {
		return nil, fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	e.DataContentType, e.DataSchema = "application/problem+json", ""
	var problem jsonwrite.Object
	problem.Text("type", []byte(run.ErrorTooLarge)).Text("title", []byte("the response is larger than a history can take"))
	problem.Number("status", 413).Text("detail", fmt.Appendf(nil, "the event at position %d has %d bytes in JSON, and not %d", end.Response, size, history.MaxEventJSON))
	e.Data = problem.Done()
	return e.AppendJSON(nil), nil
}
