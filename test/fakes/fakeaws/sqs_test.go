package fakeaws

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

func startWithQueue(t *testing.T) (h *harness, url *string) {
	t.Helper()
	h = start(t, func(c *Config) { c.InterruptionQueue, c.Groups[2].Desired = "capmgr", 1 })
	out, err := h.sqs.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: aws.String("capmgr")})
	if err != nil {
		t.Fatal(err)
	}
	return h, out.QueueUrl
}

func (h *harness) receive(url *string) []types.Message {
	h.t.Helper()
	out, err := h.sqs.ReceiveMessage(h.t.Context(), &sqs.ReceiveMessageInput{QueueUrl: url, MaxNumberOfMessages: 10})
	if err != nil {
		h.t.Fatal(err)
	}
	return out.Messages
}

// A message that is not deleted is received again.
func TestQueue(t *testing.T) {
	h, url := startWithQueue(t)
	if _, err := h.sqs.SendMessage(t.Context(),
		&sqs.SendMessageInput{QueueUrl: url, MessageBody: aws.String("hello")}); err != nil {
		t.Fatal(err)
	}
	if got := h.receive(url); len(got) != 1 || *got[0].Body != "hello" {
		t.Fatalf("received %v", got)
	}
	if got := h.receive(url); len(got) != 0 {
		t.Errorf("received %v during the visibility timeout", got)
	}
	h.clock.Advance(visibilityTimeout)
	again := h.receive(url)
	if len(again) != 1 {
		t.Fatalf("received %v, want the message again", again)
	}
	if _, err := h.sqs.DeleteMessage(t.Context(),
		&sqs.DeleteMessageInput{QueueUrl: url, ReceiptHandle: again[0].ReceiptHandle}); err != nil {
		t.Fatal(err)
	}
	h.clock.Advance(visibilityTimeout)
	if got := h.receive(url); len(got) != 0 {
		t.Errorf("received %v after it was deleted", got)
	}
	_, err := h.sqs.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: aws.String("other")})
	wantCode(t, err, "QueueDoesNotExist")
}

// ReceiveMessage waits for the event of an interruption.
func TestInterruptionEvent(t *testing.T) {
	h, url := startWithQueue(t)
	received := make(chan *sqs.ReceiveMessageOutput)
	go func() {
		out, _ := h.sqs.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: url, WaitTimeSeconds: 20})
		received <- out
	}()
	eventually(t, "the call", func() bool { return len(h.calls("ReceiveMessage")) == 1 })
	id := h.group("spot").Instances[0].InstanceId
	if err := h.admin.Interrupt(t.Context(), *id, 2*time.Minute); err != nil {
		t.Fatal(err)
	}
	out := <-received
	if out == nil || len(out.Messages) != 1 {
		t.Fatalf("received %v", out)
	}
	body := *out.Messages[0].Body
	var event struct {
		DetailType string            `json:"detail-type"`
		Detail     map[string]string `json:"detail"`
	}
	if err := json.Unmarshal([]byte(body), &event); err != nil {
		t.Fatal(err)
	}
	if event.DetailType != "EC2 Spot Instance Interruption Warning" || event.Detail["instance-id"] != *id {
		t.Errorf("got %s", body)
	}
}
