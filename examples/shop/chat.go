package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// wordTime is how long the clerk needs for a word.
const wordTime = 90 * time.Millisecond

// Question is a message of the customer. The first has only the order's ID.
type Question struct {
	ID   string `json:"id,omitempty"`
	Text string `json:"text,omitempty"`
}

// Line is a piece of the conversation: a question, or one word of an answer. The output has the questions
// too, so that a reloaded page can show everything.
type Line struct {
	Question string `json:"question,omitempty"`
	Word     string `json:"word,omitempty"`
}

const orderChat = schema.Tunnel[Question, Line]("order.chat")

// chat serves a customer until the customer ends the chat. It needs no timeout: if slots run short, edri suspends the
// chats of customers who have left.
func (s shop) chat(ctx context.Context, t *managers.Tunnel[Question, Line]) error {
	var o Order
	if err := s.load(ctx, "orders/"+t.First().ID, &o); err != nil {
		return err
	}
	return converse(ctx, t, o)
}

// converse answers each question word by word. If this program dies within an answer, its successor gets
// the question again. It gives the same answer, and edri skips the words that the customer has already.
func converse(ctx context.Context, t *managers.Tunnel[Question, Line], o Order) error {
	for q, err := range t.Receive() {
		if err != nil {
			return err
		}
		if err := t.Send(Line{Question: q.Text}); err != nil {
			return err
		}
		for word := range strings.FieldsSeq(answer(o, strings.ToLower(q.Text))) {
			if err := pause(ctx, wordTime); err != nil {
				return err
			}
			if err := t.Send(Line{Word: word}); err != nil {
				return err
			}
		}
		if err := t.Commit(managers.Effects{}); err != nil {
			return err
		}
	}
	return nil
}

// answer stands for a language model.
func answer(o Order, question string) string {
	switch {
	case strings.Contains(question, "photo") || strings.Contains(question, "cup"):
		return fmt.Sprintf("Add a photo of up to 20 MiB, and we print it on the cup of your %s. A new photo replaces the old one.", o.Item)
	case strings.Contains(question, "when") || strings.Contains(question, "long"):
		return fmt.Sprintf("Not long, %s. The payment takes two seconds, and packing your %s takes two more. This page shows each step as it happens.", o.Name, o.Item)
	}
	return fmt.Sprintf("Thank you for asking, %s. I know only about your %s: when it comes, and the photo on its cup. "+
		"You can reload this page while I am talking, and you will not miss a word.", o.Name, o.Item)
}
