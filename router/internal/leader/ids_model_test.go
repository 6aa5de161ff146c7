package leader

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/router/internal/rows"
)

// work is a piece of work as the model knows it.
type work struct {
	site  byte
	round int    // new with each seek, and when the subscription is made again
	cause string // the event
}

// history is the part of the model that a restore takes back.
type history struct {
	round  int
	causes map[event.Position]string
	parked map[event.Position]work
}

func (h history) clone() history { return history{h.round, maps.Clone(h.causes), maps.Clone(h.parked)} }

// idModel drives a real dispatcher, and holds the ids that it hands out to one id for each piece of work.
type idModel struct {
	*stage
	history
	t       *testing.T
	random  *rand.Rand
	site    byte
	restore func()
	keys    map[work]string
	works   map[string]work
}

func TestTheSameWorkHasTheSameIDAndOtherWorkAnother(t *testing.T) {
	slow.Test(t)
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			keys, works := map[work]string{}, map[string]work{}
			for site := range byte(2) { // both do the same
				m := &idModel{t: t, random: rand.New(rand.NewPCG(seed, 0)), site: site, keys: keys, works: works}
				m.play(80)
			}
			if len(works) < 20 {
				t.Errorf("only %d pieces of work were delivered", len(works))
			}
		})
	}
}

func (m *idModel) play(steps int) {
	m.stage = stageIn(openHallIn(m.t, m.t.TempDir(), event.Epoch{1, m.site}))
	defer func() { _ = m.Core.Close() }()
	m.history = history{causes: map[event.Position]string{}, parked: map[event.Position]work{}}
	m.elect()
	m.Apply(core.SettingCommit(core.SettingWindow, 1, 0)) // so that equal events come again
	m.keep()                                              // before the subscription exists
	config := of("a")
	config.MaxDeliver = 100
	for step := 1; step <= steps; step++ {
		if m.d.subs.queues["s"] == nil {
			m.subscribe("s", config)
		}
		m.deliver()
		m.change(step)
		m.run()
	}
	m.Do(remove("s"))
	m.wait(checkpointTick)
	if n := m.rows(rows.KindForms) + m.rows(rows.KindRecipe); n > 0 {
		m.Errorf("%d rows outlast the subscription", n)
	}
}

// change lets one thing happen to the cluster.
func (m *idModel) change(step int) {
	switch m.random.IntN(16) {
	case 0:
		m.elect()
	case 1:
		m.keep()
	case 2:
		m.restore()
	case 3:
		m.Must(seekTo("s", atFirst()))
		m.round = step
		clear(m.parked)
	case 4:
		m.Must(remove("s"))
		m.round = step
		clear(m.parked)
	case 5, 6:
		m.Must(seekTo("s", atNow()))
		m.round = step
	case 7, 8, 9:
		m.Must(redriveOf("s"))
	default:
		m.place(step)
	}
}

func (m *idModel) keep() {
	restore, kept := m.backUp(m.t), m.clone()
	m.restore = func() {
		epoch := m.Epoch
		epoch[15]++
		restore(epoch)
		m.history = kept.clone()
	}
}

// place appends one of a few events, which differ from the first in one part.
func (m *idModel) place(step int) {
	op := appends("a", 1)
	a, variant := op.GetAppend(), m.random.IntN(6)
	a.Stream = "orders"
	switch variant {
	case 1:
		a.Event.Id = "other"
	case 2:
		a.Event.Source = "other"
	case 3:
		a.Stream = "other"
	case 4:
		a.Event.Data = &edriv1.CloudEvent_TextData{TextData: "1"}
	case 5:
		a.Event.Attributes = map[string]*edriv1.CloudEvent_CloudEventAttributeValue{
			"time": {Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeTimestamp{CeTimestamp: &timestamppb.Timestamp{Seconds: 1}}},
		}
	}
	m.Must(appends("b", 1000+step))
	p := event.Position(m.Must(op).GetAppended().GetPosition())
	m.causes[p] = fmt.Sprint("variant ", variant)
}

// deliver lets a member take all events, and acknowledge, park or return each.
func (m *idModel) deliver() {
	c := m.rejoin(&seat{stage: m.stage, held: map[event.Position]*Delivery{}}, "s", 1000)
	m.pass(adoptionTime)
	m.run()
	for _, p := range slices.Sorted(maps.Keys(c.held)) {
		w, parked := m.parked[p]
		if !parked {
			w = work{m.site, m.round, m.causes[p]}
		}
		m.judge(w, c.key(p))
		switch m.random.IntN(3) {
		case 0:
			c.acks(p)
		case 1:
			c.says(p, edriv1.Settle_PARK)
			m.parked[p] = w
		}
	}
	c.m.Leave(true)
}

func (m *idModel) judge(w work, key string) {
	if first, ok := m.keys[w]; ok && first != key {
		m.Fatalf("%+v is done twice: as %s and as %s", w, first, key)
	}
	if first, ok := m.works[key]; ok && first != w {
		m.Fatalf("%+v is dropped: %+v has its key %s", w, first, key)
	}
	m.keys[w], m.works[key] = key, w
}
