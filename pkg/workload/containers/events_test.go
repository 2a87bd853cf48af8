package containers

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var bound = time.Date(2026, time.January, 5, 9, 0, 0, 0, time.UTC)

// eventsOf reads events of the form "MINUTE REASON MESSAGE".
func eventsOf(lines []string) (e Events) {
	for _, line := range lines {
		fields := strings.Fields(line)
		since, _ := time.ParseDuration(fields[0] + "m")
		e.Add(&corev1.Event{LastTimestamp: metav1.NewTime(bound.Add(since)), Reason: fields[1], Message: strings.Join(fields[2:], " ")})
	}
	return e
}

func TestSetupError(t *testing.T) {
	const inUse = `0 FailedAttachVolume Waiting for detach for volume "a" Volume is already used by pod(s) other`
	for name, c := range map[string]struct {
		events []string
		after  time.Duration
		fails  bool
	}{
		"a missing Secret":           {[]string{`0 FailedMount MountVolume.SetUp failed for volume "v" : secret "token" not found`}, 0, true},
		"a driver that starts":       {[]string{"1 FailedMount driver name ebs.csi.aws.com not found in the list"}, 5 * time.Minute, false},
		"no address for a moment":    {[]string{"1 FailedCreatePodSandBox"}, 5 * time.Minute, false},
		"no address for minutes":     {[]string{"4 FailedCreatePodSandBox"}, 5 * time.Minute, true},
		"no device for minutes":      {[]string{"4 FailedPrepareDynamicResources"}, 5 * time.Minute, true},
		"an error that has ceased":   {[]string{"4 FailedMount"}, time.Hour, false},
		"a pull after the error":     {[]string{"4 Pulling", "4 FailedMount"}, 5 * time.Minute, false},
		"a volume on a lost node":    {[]string{inUse}, 6 * time.Minute, false},
		"a volume that stays in use": {[]string{inUse}, time.Hour, true},
		"a volume that has come":     {[]string{inUse, `1 SuccessfulAttachVolume AttachVolume.Attach succeeded for volume "a" `}, time.Hour, false},
		"another volume has come":    {[]string{inUse, `1 SuccessfulAttachVolume AttachVolume.Attach succeeded for volume "b" `}, time.Hour, true},
	} {
		events, now := eventsOf(c.events), bound.Add(c.after)
		if e, from := events.SetupError(bound); (e.HoldsAt(now) && !now.Before(from)) != c.fails {
			t.Errorf("%s: got %+v from %s", name, e, from)
		}
	}
}

func TestIsPullingAgain(t *testing.T) {
	for lines, want := range map[string]bool{
		"0 Pulling":                       false,
		"1 Failed, 2 Pulling":             true,
		"2 Pulling, 2 Failed":             false,
		"1 Failed, 40 Failed, 41 Pulling": false,
	} {
		if events := eventsOf(strings.Split(lines, ",")); events.IsPullingAgain() != want {
			t.Errorf("%s: want %t", lines, want)
		}
	}
}
