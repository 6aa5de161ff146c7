package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
)

const clusterSetRetentionRule unary[edriv1.SetRetentionRuleRequest, edriv1.RetentionResponse] = edriv1connect.ClusterSetRetentionRuleProcedure

// RetentionRule removes the events of some streams or types at a given age. Other events stay.
type RetentionRule struct {
	// StreamPrefix and TypePrefix select events by stream and type. An empty prefix matches all,
	// but at least one must be set. Together they identify the rule.
	StreamPrefix, TypePrefix string
	// Age is the maximum age of a matching event, measured from its commit. 0 means that the rule was unset, and
	// removes no more events.
	Age time.Duration
	// Through is the position up to which the rule has removed its events, 0 if it has not begun.
	Through event.Position
}

// RetentionRules returns the rules of retention, in the order of their prefixes. An unset rule
// stays in the list until Retention.First has passed the events that it removed.
func (c *Client) RetentionRules(ctx context.Context, consistency Consistency) (rules []RetentionRule, err error) {
	request := &edriv1.GetRetentionRequest{}
	response, err := invoke(ctx, c.askState(fromNode, consistency, &request.Consistency), clusterGetRetention, request)
	if err != nil {
		return nil, err
	}
	return newRules(response), nil
}

// SetRetentionRule creates a rule or changes its age, and returns all rules. It ignores Through.
// Age 0 unsets the rule, but does not bring removed events back. A cluster has at most 100 rules.
func (c *Client) SetRetentionRule(ctx context.Context, rule RetentionRule) (rules []RetentionRule, err error) {
	request := &edriv1.SetRetentionRuleRequest{
		StreamPrefix: rule.StreamPrefix, TypePrefix: rule.TypePrefix, Age: int64(rule.Age),
	}
	response, err := invoke(ctx, c.repeat, clusterSetRetentionRule, request)
	if err != nil {
		return nil, err
	}
	return newRules(response), nil
}

func newRules(m *edriv1.RetentionResponse) []RetentionRule {
	rules := make([]RetentionRule, len(m.Rules))
	for i, r := range m.Rules {
		rules[i] = RetentionRule{
			StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix,
			Age: time.Duration(r.Age), Through: event.Position(r.Through),
		}
	}
	return rules
}
