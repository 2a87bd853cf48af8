package fakeaws

import (
	"context"
	"crypto/md5" //nolint:gosec // the checksum of SQS, which clients verify
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// sqsOperations are the actions of SQS that this server knows. There is one queue, Config.InterruptionQueue.
var sqsOperations = map[string]operation{
	"GetQueueUrl":    getQueueURL,
	"SendMessage":    sendMessage,
	"ReceiveMessage": receiveMessage,
	"DeleteMessage":  deleteMessage,
}

// visibilityTimeout is how long a received message is hidden from others, unless the request says something else.
const visibilityTimeout = 30 * time.Second

// queue is a standard queue. The lock of state guards it.
type queue struct {
	messages []*message
	sent     int
	changed  chan struct{} // closed when a message may have become visible
}

type message struct {
	id, body    string
	receipts    int
	hiddenUntil time.Time
}

func (m *message) receipt() string { return fmt.Sprintf("%s/%d", m.id, m.receipts) }

func (w *state) visibleMessages() []*message {
	var out []*message
	for _, m := range w.queue.messages {
		if !w.clock.Now().Before(m.hiddenUntil) {
			out = append(out, m)
		}
	}
	return out
}

func (w *state) signalMessages() {
	close(w.queue.changed)
	w.queue.changed = make(chan struct{})
}

// awaitMessages holds ReceiveMessage back until there is a message, for as long as the client wants to wait.
func (s *Server) awaitMessages(ctx context.Context, req request) {
	seconds, err := req.params.number("WaitTimeSeconds", 0)
	if req.service != serviceSQS || req.operation != "ReceiveMessage" || seconds == 0 || err != nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer s.state.clock.AfterFunc(time.Duration(seconds)*time.Second, cancel)()
	for {
		s.state.mu.Lock()
		visible, changed := len(s.state.visibleMessages()) > 0, s.state.queue.changed
		s.state.mu.Unlock()
		if visible {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		case <-s.state.ctx.Done():
			return
		}
	}
}

// checkQueue refuses a queue, by name or URL, that does not exist.
func (w *state) checkQueue(queue string) error {
	if w.cfg.InterruptionQueue == "" || queue[strings.LastIndex(queue, "/")+1:] != w.cfg.InterruptionQueue {
		return refuse("com.amazonaws.sqs#QueueDoesNotExist", "The specified queue does not exist.")
	}
	return nil
}

func getQueueURL(w *state, p params) (answer, error) {
	if err := w.checkQueue(p["QueueName"]); err != nil {
		return answer{}, err
	}
	return answer{
		body: map[string]string{
			"QueueUrl": "https://sqs." + w.cfg.Region + ".amazonaws.com/000000000000/" + p["QueueName"],
		},
	}, nil
}

func sendMessage(w *state, p params) (answer, error) {
	if err := w.checkQueue(p["QueueUrl"]); err != nil {
		return answer{}, err
	}
	m := w.enqueue(p["MessageBody"])
	return answer{body: map[string]string{"MessageId": m.id, "MD5OfMessageBody": checksum(m.body)}}, nil
}

func (w *state) enqueue(body string) *message {
	w.queue.sent++
	m := &message{id: fmt.Sprintf("%08d-0000-4000-8000-000000000000", w.queue.sent), body: body}
	w.queue.messages = append(w.queue.messages, m)
	w.signalMessages()
	return m
}

func receiveMessage(w *state, p params) (answer, error) {
	if err := w.checkQueue(p["QueueUrl"]); err != nil {
		return answer{}, err
	}
	limit, err := p.number("MaxNumberOfMessages", 1)
	if err != nil || limit < 1 || limit > 10 {
		return answer{}, refuse("com.amazonaws.sqs#InvalidParameterValue",
			"MaxNumberOfMessages must be between 1 and 10")
	}
	seconds, err := p.number("VisibilityTimeout", int(visibilityTimeout/time.Second))
	if err != nil {
		return answer{}, err
	}
	hidden := time.Duration(seconds) * time.Second
	visible := w.visibleMessages()
	var messages []map[string]string
	for _, m := range visible[:min(limit, len(visible))] {
		m.receipts++
		m.hiddenUntil = w.clock.Now().Add(hidden)
		w.clock.AfterFunc(hidden, func() { w.locked(w.signalMessages) })
		messages = append(messages, map[string]string{
			"MessageId":     m.id,
			"ReceiptHandle": m.receipt(),
			"Body":          m.body,
			"MD5OfBody":     checksum(m.body),
		})
	}
	return answer{body: map[string]any{"Messages": messages}}, nil
}

func deleteMessage(w *state, p params) (answer, error) {
	if err := w.checkQueue(p["QueueUrl"]); err != nil {
		return answer{}, err
	}
	for k, m := range w.queue.messages {
		if m.receipt() == p["ReceiptHandle"] {
			w.queue.messages = append(w.queue.messages[:k:k], w.queue.messages[k+1:]...)
			break
		}
	}
	return answer{body: struct{}{}}, nil
}

func checksum(body string) string {
	sum := md5.Sum([]byte(body)) //nolint:gosec // see above
	return hex.EncodeToString(sum[:])
}

// sendEvent puts an event about a resource of EC2 into the queue, as a rule of EventBridge does.
func (w *state) sendEvent(detailType, resource string, detail map[string]string) {
	if w.cfg.InterruptionQueue == "" {
		return
	}
	body, err := json.Marshal(map[string]any{
		"version": "0", "id": fmt.Sprintf("%08d-0000-0000-0000-000000000000", w.queue.sent),
		"detail-type": detailType, "source": "aws.ec2",
		"account": "000000000000", "time": w.clock.Now().UTC().Format(time.RFC3339), "region": w.cfg.Region,
		"resources": []string{"arn:aws:ec2:" + resource},
		"detail":    detail,
	})
	if err != nil {
		w.log.Error("Encode event", "error", err)
		return
	}
	w.enqueue(string(body))
}
