package explain

import "github.com/capmgr/capmgr/pkg/model/message"

// Phrases keeps the texts that are the same in every decision. Each decision writes the statuses of the first gangs of every queue
// again, and would spend much of its time on these texts. The owner discards the phrases when the queues change.
type Phrases struct {
	places map[string]*[maxPlaces + 2]message.Text
}

// place returns the sentence that tells a gang behind the first one its place in a queue.
func (p *Phrases) place(queue string, place int) message.Text {
	if p.places[queue] == nil {
		if p.places == nil {
			p.places = map[string]*[maxPlaces + 2]message.Text{}
		}
		p.places[queue] = new([maxPlaces + 2]message.Text)
	}
	text := &p.places[queue][min(place, maxPlaces+1)]
	switch {
	case !text.IsZero():
	case place > maxPlaces:
		*text = message.Format("At least %d other workloads of %s come first", maxPlaces, message.Queue(queue))
	default:
		*text = message.Format("It is %s in %s", ordinals[place], message.Queue(queue))
	}
	return *text
}
