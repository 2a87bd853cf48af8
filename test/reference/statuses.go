package reference

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// phrase is a part of a sentence that states numbers, together with the check for these numbers. The reference reads the finished
// sentences, because they are what users see.
type phrase struct {
	name    string
	pattern *regexp.Regexp
	check   func(statement)
	wasSeen *atomic.Bool
}

// newPhrase returns a phrase whose pattern may contain <n> for a number, <amount> for a number of GPUs or CPUs with its
// unit, <name> for the name of an object, <pods> for the noun by which a status calls the pods of a role, and <users> for the
// optional list of who uses a limit. Each of them is a submatch, and <amount> is two.
func newPhrase(name, pattern string, check func(statement)) phrase {
	return phrase{name, regexp.MustCompile(placeholders.Replace(pattern)), check, new(atomic.Bool)}
}

var placeholders = strings.NewReplacer(
	"<n>", `(\d+(?:\.\d+)?)`,
	"<amount>", `(\d+(?:\.\d+)?m?) (GPU|CPU)s?`,
	"<users>", `(?:\. That includes ((?:[^.]|\.\d)*))?`,
	"<name>", `([\w/-]+)`,
	"<pods>", `((?:[a-z][\w-]* )?pods?|workers?(?: of group [\w-]+)?|head)`,
)

var phrases = slices.Concat(podPhrases, queuePhrases, nodePhrases)

// UnseenPhrases returns the patterns that no status has matched so far, in any world of this process. If a sentence is reworded, the
// check of its numbers would otherwise stop without notice.
func UnseenPhrases() (patterns []string) {
	for _, p := range phrases {
		if !p.wasSeen.Load() {
			patterns = append(patterns, p.pattern.String())
		}
	}
	return patterns
}

// statement is a phrase in the status of a gang.
type statement struct {
	*decision

	gang   *gang
	status *plan.Status
	phrase *phrase
	// words has the text of the whole statement, followed by its submatches.
	words []string
}

// CheckStatuses compares the numbers in the statuses of a plan with the world. It must be called before the plan is
// applied.
func (j *Judge) CheckStatuses(p *plan.Plan) error {
	c, err := j.read()
	if err != nil {
		return err
	}
	d := newDecision(c, p)
	for _, g := range c.gangs {
		status := g.statusIn(p)
		if status == nil {
			continue
		}
		for _, m := range j.phrasesIn(status.Paragraph().String()) {
			m.phrase.check(statement{d, g, status, m.phrase, m.words})
		}
	}
	return nil
}

// match is an occurrence of a phrase in a text.
type match struct {
	phrase *phrase
	words  []string
}

// phrasesIn remembers its results, because statuses repeat themselves and the patterns are slow.
func (j *Judge) phrasesIn(text string) []match {
	matches, isKnown := j.matches[text]
	if isKnown {
		return matches
	}
	for k := range phrases {
		for _, words := range phrases[k].pattern.FindAllStringSubmatch(text, -1) {
			phrases[k].wasSeen.Store(true)
			matches = append(matches, match{&phrases[k], words})
		}
	}
	if j.matches == nil {
		j.matches = map[string][]match{}
	}
	j.matches[text] = matches
	return matches
}

// number returns a submatch as a number. The suffix m stands for thousandths.
func (s statement) number(k int) float64 {
	digits, isMilli := strings.CutSuffix(s.words[k], "m")
	n, _ := strconv.ParseFloat(digits, 64)
	if isMilli {
		return n / 1000
	}
	return n
}

// in returns the number of GPUs or CPUs in an amount, depending on the unit.
func (a amount) in(unit string) float64 {
	if unit == "GPU" {
		return float64(a.gpu) / wholeGPU
	}
	return float64(a.cpu) / 1000
}

// precision is half of the smallest difference that a status can show.
const precision = 0.00051

// isOneOf reports a violation unless a submatch equals one of the given numbers.
func isOneOf[N int | int32 | float64](s statement, k int, right ...N) {
	if !slices.ContainsFunc(right, func(n N) bool { return math.Abs(float64(n)-s.number(k)) < precision }) {
		s.isWrong("%s should be %s", s.words[k], strings.ReplaceAll(strings.Trim(fmt.Sprint(right), "[]"), " ", " or "))
	}
}

// isBetween reports a violation unless a submatch is within a range. Ranges are needed for numbers that depend on the order in which gangs
// were considered, or on capacity that is held for other gangs. In a world at rest, most ranges shrink to a single number.
func isBetween[N int | float64](s statement, k int, least, most N) {
	if n := s.number(k); n < float64(least)-precision || n > float64(most)+precision {
		s.isWrong("%s should be between %v and %v", s.words[k], least, most)
	}
}

func (s statement) isWrong(format string, args ...any) {
	s.violated(TrueStatus, "a status is wrong about "+s.phrase.name, "%s: in %q, %s: %s",
		s.gang, s.words[0], fmt.Sprintf(format, args...), s.status.Sentence())
}
