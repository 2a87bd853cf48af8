package generate

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"
)

func text(c *Cluster) string { return string(txtar.Format(c.Scenario())) }

func TestSameSeedGivesSameFile(t *testing.T) {
	for seed := range uint64(30) {
		c := Draw(seed)
		first := text(c)
		c.Shrink(func(*Cluster) bool { return false }) // Shrinking must not change the original.
		for _, again := range []*Cluster{c, Draw(seed)} {
			if diff := cmp.Diff(first, text(again)); diff != "" {
				t.Fatalf("seed %d gives different files:\n%s", seed, diff)
			}
		}
	}
}

func TestEveryPairOfFeaturesOccurs(t *testing.T) {
	missing := map[[2]Feature]bool{}
	for _, pair := range pairs(AllFeatures()) {
		missing[pair] = true
	}
	const seeds = 500
	for seed := range uint64(seeds) {
		for _, pair := range pairs(Draw(seed).Features()) {
			delete(missing, pair)
		}
		if len(missing) == 0 {
			t.Logf("the first %d seeds have every pair of the %d features", seed+1, len(AllFeatures()))
			return
		}
	}
	t.Errorf("the first %d seeds lack these pairs: %v", seeds, missing)
}

func pairs(list []Feature) [][2]Feature {
	var all [][2]Feature
	for k, first := range list {
		for _, second := range list[k+1:] {
			all = append(all, [2]Feature{first, second})
		}
	}
	return all
}

// size counts the things that Shrink can take away.
func size(c *Cluster) int {
	count := func(has bool) int {
		if has {
			return 1
		}
		return 0
	}
	n := len(c.nodes) + len(c.uses)
	for _, g := range c.groups {
		n += g.initialNodes + g.maxNodes
	}
	for _, q := range c.queues {
		n += 1 + count(q.gpuQuota != unlimited)
	}
	for _, w := range c.workloads {
		n += w.gangs + w.workers + count(w.arrival > 0) + count(w.priority != "")
	}
	return n
}

func TestShrinkingEnds(t *testing.T) {
	for seed := range uint64(30) {
		d, c := newDice(seed, "shrinking"), Draw(seed)
		c = c.Shrink(func(smaller *Cluster) bool {
			if size(smaller) >= size(c) {
				t.Fatalf("this cluster:\n%s\nis not smaller than:\n%s", text(smaller), text(c))
			}
			fails := d.chance(0.3)
			if fails {
				c = smaller
			}
			return fails
		}).Shrink(func(*Cluster) bool { return true })
		if len(c.workloads)+len(c.nodes)+len(c.groups)+len(c.Features()) > 0 {
			t.Errorf("shrinking ends too early, with:\n%s", text(c))
		}
	}
}

// A feature must show in the file, and not only in its comment.
func TestFeaturesChangeTheFile(t *testing.T) {
	withoutComment := func(c *Cluster) string {
		_, files, _ := strings.Cut(text(c), "\n\n")
		return files
	}
	for seed := range uint64(30) {
		c := Draw(seed)
		for _, u := range c.uses {
			with, without := c.clone(), c.clone()
			with.uses, without.uses = []use{u}, nil
			if withoutComment(with) == withoutComment(without) {
				t.Errorf("seed %d: %s changes nothing", seed, u.name)
			}
		}
	}
}
