package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Phrases keeps the texts that are the same in every decision. Each decision writes the statuses of the first gangs of every queue
// again, and would spend much of its time on these texts.
type Phrases struct {
	places map[string]*[maxPlaces + 2]placed
}

// Keep discards the phrases for queues that are not in a tree.
func (p *Phrases) Keep(queues *queue.Tree) {
	for name := range p.places {
		if queues.ByName[name] == nil {
			delete(p.places, name)
		}
	}
}

// placed has the sentences about what happens next to a gang, without and with its place in the queue.
type placed struct{ next, withPlace message.Text }

// withPlace tells a gang behind the first one its place in a queue, followed by the sentences in next.
func (p *Phrases) withPlace(name string, place int, next message.Text) message.Text {
	if p.places[name] == nil {
		if p.places == nil {
			p.places = map[string]*[maxPlaces + 2]placed{}
		}
		p.places[name] = new([maxPlaces + 2]placed)
	}
	known := &p.places[name][min(place, maxPlaces+1)]
	if known.withPlace.IsZero() || !known.next.Equal(next) {
		*known = placed{next, message.Sentences(placeText(name, place), next)}
	}
	return known.withPlace
}

func placeText(name string, place int) message.Text {
	if place > maxPlaces {
		return message.Format("At least %d other workloads of %s come first", maxPlaces, message.Queue(name))
	}
	return message.Format("It is %s in %s", ordinals[place], message.Queue(name))
}
