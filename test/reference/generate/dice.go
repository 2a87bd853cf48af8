package generate

import (
	"hash/fnv"
	"math/rand/v2"
)

// dice is a repeatable source of random choices.
type dice struct {
	seed uint64
	rand *rand.Rand
}

// newDice returns dice that are independent of those with another seed or topic.
func newDice(seed uint64, topic string) dice {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(topic))                             // Writing to a hash never fails.
	return dice{seed, rand.New(rand.NewPCG(seed, hash.Sum64()))} //nolint:gosec // The numbers must be repeatable.
}

// about returns separate dice for one object, whose choices do not depend on which other objects exist.
func (d dice) about(name string) dice { return newDice(d.seed, name) }

func (d dice) chance(probability float64) bool { return d.rand.Float64() < probability }

// between returns a number from low to high, including both.
func (d dice) between(low, high int) int { return low + d.rand.IntN(high-low+1) }

// oneOf returns one of the values. Callers repeat a value to make it more likely.
func oneOf[T any](d dice, values ...T) T { return values[d.rand.IntN(len(values))] }
