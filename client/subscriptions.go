package client

import (
	"context"
	"iter"
	"log/slog"
	"reflect"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers"
)

const (
	subscriptionsCreate nodes.Unary[edriv1.CreateSubscription, edriv1.Subscription]                    = rpcnames.SubscriptionsCreateProcedure
	subscriptionsUpdate nodes.Unary[edriv1.UpdateSubscription, edriv1.Subscription]                    = rpcnames.SubscriptionsUpdateProcedure
	subscriptionsDelete nodes.Unary[edriv1.DeleteSubscription, edriv1.DeleteSubscriptionResponse]      = rpcnames.SubscriptionsDeleteProcedure
	subscriptionsPause  nodes.Unary[edriv1.PauseSubscription, edriv1.Subscription]                     = rpcnames.SubscriptionsPauseProcedure
	subscriptionsSeek   nodes.Unary[edriv1.SeekSubscription, edriv1.Subscription]                      = rpcnames.SubscriptionsSeekProcedure
	subscriptionsGet    nodes.Unary[edriv1.GetSubscriptionRequest, edriv1.Subscription]                = rpcnames.SubscriptionsGetProcedure
	subscriptionsList   nodes.Unary[edriv1.ListSubscriptionsRequest, edriv1.ListSubscriptionsResponse] = rpcnames.SubscriptionsListProcedure
)

// SubscriptionInfo is a subscription and its progress.
type SubscriptionInfo struct {
	event.Subscription
	// Generation is a number that changes at each SeekSubscription, which makes earlier deliveries invalid. No two
	// subscriptions have the same number.
	Generation uint64
	Paused     bool
	Note       string // why it is paused
	Actor      string // principal who set the config; empty means anonymous
	// Cursor is the position that the subscription has reached. Each matching event up to there is handled, is
	// tracked as unfinished (pending), or is a dead letter.
	Cursor event.Position
	// Behind counts the positions between the cursor and the journal's end, whether
	// they match or not.
	Behind        uint64
	Pending, Dead int
	// OldestPosition and OldestStamp describe the oldest unfinished event. They are zero if no event is pending.
	OldestPosition event.Position
	OldestStamp    time.Time

	// Only the leader reports the next fields. Members counts the members, and InFlight counts the events that they are
	// handling. Matched is the position up to which the leader has searched for matching events.
	Members, InFlight int
	Matched           event.Position
	// Blocked is true if no new events are delivered because MaxPending events are pending.
	//
	// BlockingKey is the ordering key of the oldest pending event. It is set if the subscription is blocked.
	// SubscriptionBacklog also sets it if that event has failed.
	Blocked     bool
	BlockingKey string

	// Warnings say why the filter may select nothing, and suggest a better one. They also name the JSON paths in the
	// Where condition that no event had, and the values that could not be compared.
	Warnings []string

	// TargetError says why the leader cannot hand events to the subscription's Target, such as a push URL, at
	// present. It is empty if there is no problem.
	TargetError string

	// LastFailure is the latest failed delivery of an unfinished event or of the last dead letter. Its Reason may be
	// truncated. LastFailed is the position of that event; 0 means that there is none.
	LastFailure Attempt
	LastFailed  event.Position

	// Backlog is set only by SubscriptionBacklog.
	Backlog *Backlog
	// PausedBy is the principal that paused the subscription. It is empty if the caller was anonymous.
	PausedBy string
}

// CreateSubscription makes a subscription that begins at the given start point, or fails with the error code exists.
// If the client had to retry after a lost answer, an existing subscription with the same config counts as success.
func (c *Client) CreateSubscription(ctx context.Context, s event.Subscription, start managers.Start) (SubscriptionInfo, error) {
	if _, err := s.Normalised(); err != nil {
		return SubscriptionInfo{}, err
	}
	s = completeSubscription(s)
	request := &edriv1.CreateSubscription{Name: s.Name, Config: configMessage(s), Start: subscriptionStart(ctx, s, start)}
	info, unsure, err := changeSubscription(ctx, c, subscriptionsCreate, request)
	if unsure && event.CodeOf(err) == event.CodeExists {
		if there, failed := c.Subscription(ctx, s.Name, Linearizable); failed == nil && sameConfig(there.Subscription, s) {
			return there, nil
		}
	}
	return info, err
}

// EnsureSubscription creates a subscription that begins at the given start point. If the subscription exists, it gets
// this config and keeps its progress. Settings that this client does not know stay unchanged.
//
// The error code is "exists" if the existing subscription has a newer Version. It is "invalid" if the config has the
// same Version, but lacks a stored condition, the stored ordering key or a push's secret.
func (c *Client) EnsureSubscription(ctx context.Context, s event.Subscription, start managers.Start) (SubscriptionInfo, error) {
	info, _, err := c.ensureSubscription(ctx, s, start)
	return info, err
}

// ensureSubscription is like EnsureSubscription, but also returns the previous subscription. That result is nil if the
// subscription did not exist or could not be read.
func (c *Client) ensureSubscription(ctx context.Context, s event.Subscription, start managers.Start) (SubscriptionInfo, *edriv1.Subscription, error) {
	config, was, err := c.replacingConfig(ctx, s)
	if err != nil {
		return SubscriptionInfo{}, nil, err
	}
	request := &edriv1.CreateSubscription{Name: s.Name, Config: config, Start: subscriptionStart(ctx, s, start), Ensure: true}
	info, _, err := changeSubscription(ctx, c, subscriptionsCreate, request)
	return info, was, err
}

// replacingConfig validates s, and returns its config and the existing subscription. The config keeps the existing
// settings that this client does not know.
func (c *Client) replacingConfig(ctx context.Context, s event.Subscription) (config *edriv1.SubscriptionConfig, was *edriv1.Subscription, err error) {
	if _, err := s.Normalised(); err != nil {
		return nil, nil, err
	}
	request := &edriv1.GetSubscriptionRequest{Name: s.Name, Consistency: Linearizable.wire()}
	was, err = nodes.Invoke(ctx, c.askBeforeReplacing, subscriptionsGet, request)
	config = configMessage(completeSubscription(s))
	keepUnknown(config, was.GetConfig())
	return config, was, err
}

// Subscribe creates or updates the subscription of a manager, like EnsureSubscription. It logs the cluster's warnings
// about the subscription. It also logs each setting that it changes without a new Version, since an operator may have
// chosen the earlier value.
func (c *Client) Subscribe(ctx context.Context, s event.Subscription, start managers.Start) error {
	made, was, err := c.ensureSubscription(ctx, s, start)
	for _, warning := range made.Warnings {
		if strings.HasPrefix(warning, "where:") {
			c.urgent.Warn(warnings.DoubtfulSubscription, "a subscription may select other events than you mean", "subscription", s.Name, "reason", warning)
		} else {
			c.advice.Warn(warnings.DoubtfulSubscription, "a subscription may select nothing", "subscription", s.Name, "reason", warning)
		}
	}
	if err != nil || was == nil || was.Config.GetVersion() != s.Version {
		return err
	}
	before, _ := newSubscriptionInfo(was) // only decoding the filter can fail, and Fields omits the filter
	now := made.Fields()
	for i, field := range before.Fields() {
		unset := field.Name == "on_loss" && before.OnLoss == "" // nobody has chosen that
		if !unset && !reflect.DeepEqual(field.Value, now[i].Value) {
			c.advice.Warn(warnings.SubscriptionChanged, "the program's definition replaced a setting of its subscription", "subscription", s.Name, "setting", field.Name,
				"was", reflect.ValueOf(field.Value).Elem().Interface(), "now", reflect.ValueOf(now[i].Value).Elem().Interface())
		}
	}
	return nil
}

// UpdateSubscription replaces the config. A new filter applies to the events that the subscription has not reached
// yet. The error is check_failed in two cases:
//
//   - The ordering key changes while events are pending.
//   - Version is lower than before, and force is false. A lower Version lets members with the
//     earlier definition join again.
//
// Without force or a higher Version, the error is invalid if the config lacks a stored condition, the stored ordering
// key or a push's secret.
func (c *Client) UpdateSubscription(ctx context.Context, s event.Subscription, force bool) (SubscriptionInfo, error) {
	config, _, err := c.replacingConfig(ctx, s)
	if err != nil {
		return SubscriptionInfo{}, err
	}
	request := &edriv1.UpdateSubscription{Name: s.Name, Config: config, Force: force}
	info, _, err := changeSubscription(ctx, c, subscriptionsUpdate, request)
	return info, err
}

// PauseSubscription pauses delivery. The note tells operators why.
func (c *Client) PauseSubscription(ctx context.Context, name, note string) (SubscriptionInfo, error) {
	return c.pauseSubscription(ctx, &edriv1.PauseSubscription{Name: name, Paused: true, Note: note})
}

// ResumeSubscription resumes delivery.
func (c *Client) ResumeSubscription(ctx context.Context, name string) (SubscriptionInfo, error) {
	return c.pauseSubscription(ctx, &edriv1.PauseSubscription{Name: name})
}

func (c *Client) pauseSubscription(ctx context.Context, request *edriv1.PauseSubscription) (SubscriptionInfo, error) {
	info, _, err := changeSubscription(ctx, c, subscriptionsPause, request)
	return info, err
}

// SeekSubscription moves a subscription to the given start point. The subscription drops its unfinished events, and
// deliveries in progress become invalid. After outcome_unknown the seek may have taken effect. A second call then
// also drops the deliveries that began in between.
func (c *Client) SeekSubscription(ctx context.Context, name string, start managers.Start) (info SubscriptionInfo, err error) {
	request := &edriv1.SeekSubscription{Name: name, Start: startMessage(start)}
	m, err := nodes.Invoke(ctx, c.cluster.Once, subscriptionsSeek, request)
	if err != nil {
		return info, err
	}
	info, err = newSubscriptionInfo(m)
	return info, rpcerr.TookEffect(err)
}

// DeleteSubscription deletes a subscription and its pending deliveries. After outcome_unknown it
// may still exist. Check before you retry: a subscription with that name may also be a new one.
func (c *Client) DeleteSubscription(ctx context.Context, name string) error {
	c.warnOfMembers(ctx, name)
	request := &edriv1.DeleteSubscription{Name: name}
	return c.cluster.DeleteOnce(ctx, func(ctx context.Context, n *nodes.Server) error {
		_, err := subscriptionsDelete.Call(ctx, n, request)
		return err
	}, func(ctx context.Context) error {
		_, err := c.Subscription(ctx, name, Linearizable)
		return err
	})
}

// warnOfMembers logs a warning if the subscription has members. It ignores errors, because a caller may be allowed to
// delete a subscription that it cannot read.
func (c *Client) warnOfMembers(ctx context.Context, name string) {
	if !c.cfg.Logger.Enabled(ctx, slog.LevelWarn) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, nodes.LocateTimeout)
	defer cancel()
	if s, err := c.Subscription(ctx, name, Linearizable); err == nil && s.Members > 0 && s.Target == nil {
		c.advice.Warn(warnings.SubscriptionHasMembers, "deleting a subscription that has members; if their program creates it again, it may handle all events again",
			"subscription", name, "members", s.Members)
	}
}

// changeSubscription calls an idempotent procedure that returns the subscription. The boolean result is true if a
// failed attempt may have taken effect.
func changeSubscription[Req any](ctx context.Context, c *Client,
	procedure nodes.Unary[Req, edriv1.Subscription], request *Req,
) (info SubscriptionInfo, unsure bool, err error) {
	var m *edriv1.Subscription
	err = c.cluster.Repeat(ctx, func(ctx context.Context, n *nodes.Server) (err error) {
		m, err = procedure.Call(ctx, n, request)
		unsure = unsure || rpcerr.MayHaveHappened(err)
		return err
	})
	if err != nil {
		return info, unsure, err
	}
	info, err = newSubscriptionInfo(m)
	return info, unsure, rpcerr.TookEffect(err)
}

// Subscription returns one subscription, or not_found.
func (c *Client) Subscription(ctx context.Context, name string, consistency Consistency) (info SubscriptionInfo, err error) {
	if err := event.CheckName("subscription", name); err != nil {
		return info, err
	}
	return c.getSubscription(ctx, consistency, &edriv1.GetSubscriptionRequest{Name: name})
}

func (c *Client) getSubscription(ctx context.Context, consistency Consistency, request *edriv1.GetSubscriptionRequest) (info SubscriptionInfo, err error) {
	ask := c.askState(nodes.FromLeader, consistency, &request.Consistency)
	err = ask(ctx, func(ctx context.Context, n *nodes.Server) error {
		response, err := subscriptionsGet.Call(ctx, n, request)
		if err == nil {
			info, err = newSubscriptionInfo(response)
		}
		return err
	})
	return info, err
}

// Subscriptions returns the subscriptions whose names begin with prefix, sorted by name in byte order. The sequence
// ends after the first error.
func (c *Client) Subscriptions(ctx context.Context, prefix string, consistency Consistency) iter.Seq2[SubscriptionInfo, error] {
	return c.SubscriptionsAfter(ctx, prefix, "", consistency)
}

// SubscriptionsAfter is like Subscriptions, but starts after the given subscription name. Use it to resume a listing.
func (c *Client) SubscriptionsAfter(ctx context.Context, prefix, after string, consistency Consistency) iter.Seq2[SubscriptionInfo, error] {
	return func(yield func(SubscriptionInfo, error) bool) {
		request := &edriv1.ListSubscriptionsRequest{Prefix: prefix, After: after}
		for more := true; more; {
			page, err := nodes.Invoke(ctx, c.askState(nodes.FromLeader, consistency, &request.Consistency), subscriptionsList, request)
			if err != nil {
				yield(SubscriptionInfo{}, err)
				return
			}
			for _, s := range page.Subscriptions {
				info, err := newSubscriptionInfo(s)
				if !yield(info, err) || err != nil {
					return
				}
				request.After = s.Name
			}
			more = page.More && len(page.Subscriptions) > 0
		}
	}
}
