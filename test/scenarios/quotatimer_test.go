package scenarios

import "testing"

func TestPauseForAQuotaDoesNotGrow(t *testing.T) {
	playFailureStories(t, []failureStory{
		{"a higher quota is noticed within minutes", `vcpu-quota 64
create big
pass 2h10m
vcpu-quota 192
pass 8m
expect pod/big Running`},
		{"partial launches hold up nobody else", `vcpu-quota 20
create train
pass 3h20m
create other
pass 12m
expect pod/other Running`},
	})
}
