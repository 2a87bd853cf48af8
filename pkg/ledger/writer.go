package ledger

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/sync/errgroup"
)

// Damage is an object with data that cannot be read.
type Damage struct {
	// Object is the name by which an administrator finds it.
	Object  string
	Problem string
}

// Load reads a ledger. Damaged objects are not an error: the ledger lists them.
func Load(ctx context.Context, store Store) (*Ledger, error) {
	l, _, err := Open(ctx, store)
	return l, err
}

// Open reads a ledger, and returns a Writer for its successors.
func Open(ctx context.Context, store Store) (*Ledger, *Writer, error) {
	objects, err := readAll(ctx, store)
	if err != nil {
		return nil, nil, fmt.Errorf("read the ledger: %w", err)
	}
	w := &Writer{store: store, objects: map[string]*knownObject{}}
	l, files := &Ledger{}, map[string]*file{}
	for k, name := range ObjectNames() {
		switch doc := w.examine(name, objects[k]); {
		case doc == nil:
		case name == headName:
			l.Since, l.AsOf, l.rate, l.today = doc.Since, doc.AsOf, doc.Rate, *doc.Days[len(doc.Days)-1]
			l.treeAtUpgrade, l.users = doc.TreeAtUpgrade, doc.Users
		default:
			files[name] = newFile(objects[k].Data, doc.Days)
			if !w.objects[headName].isValid && doc.AsOf.After(l.AsOf) { // The ledger continues after the last day that has ended.
				l.Since, l.AsOf, l.today = doc.Since, doc.AsOf, day{Start: doc.AsOf.Truncate(Day)}
			}
		}
	}
	l.archive, l.Damage = newArchive(files, l.today.Start), w.Damage()
	return l, w, nil
}

// readAll returns the objects in the order of ObjectNames. The head is read first and written last, so the rings have every
// day before it.
func readAll(ctx context.Context, store Store) ([]Object, error) {
	const parallelReads = 10
	names := ObjectNames()
	objects := make([]Object, len(names))
	var err error
	if objects[0], err = store.Read(ctx, headName); err != nil {
		return nil, err
	}
	var reads errgroup.Group
	reads.SetLimit(parallelReads)
	for k := 1; k < len(names); k++ {
		reads.Go(func() (err error) {
			objects[k], err = store.Read(ctx, names[k])
			return err
		})
	}
	return objects, reads.Wait()
}

// Writer stores the successive states of a ledger.
//
// Each write replaces a whole object with totals, and never adds to what is stored, so repeating it counts nothing twice. It
// succeeds only if nobody else has written the object since the ledger was opened. A former leader therefore cannot
// overwrite the work of the next one.
type Writer struct {
	store   Store
	objects map[string]*knownObject
}

// knownObject is what a Writer knows about a stored object.
type knownObject struct {
	version string
	digest  digest
	isValid bool
	// problem is empty unless the object has damaged data.
	problem  string
	fullName string
	// attempts are the writes since then that have failed. One of them may have taken effect nevertheless.
	attempts []digest
}

// maxAttempts limits how many failed writes of an object are remembered.
const maxAttempts = 100

// read reads an object again.
func (w *Writer) read(ctx context.Context, name string) (Object, error) {
	o, err := w.store.Read(ctx, name)
	if err == nil {
		w.examine(name, o)
	}
	return o, err
}

// examine remembers an object. It returns its content, or nil if the object is missing or damaged.
func (w *Writer) examine(name string, o Object) *document {
	known := &knownObject{version: o.Version, digest: sha256.Sum256(o.Data), fullName: cmp.Or(o.FullName, name)}
	w.objects[name] = known
	if len(o.Data) == 0 {
		return nil
	}
	if slices.Contains(damagedNames, name) {
		known.problem = "it keeps the data of a damaged object"
		return nil
	}
	doc, err := decode(o.Data)
	if err != nil {
		known.problem = err.Error()
		return nil
	}
	known.isValid = true
	return &doc
}

// Damage lists the objects that had damaged data when the Writer last saw them.
func (w *Writer) Damage() (damage []Damage) {
	for _, name := range slices.Sorted(maps.Keys(w.objects)) {
		if known := w.objects[name]; known.problem != "" {
			damage = append(damage, Damage{known.fullName, known.problem})
		}
	}
	return damage
}

// Save stores a ledger. Usually that is one write, and after midnight it is three. After ErrConflict, the caller has to
// open the ledger again. After any other error, it may try again with the same Writer.
func (w *Writer) Save(ctx context.Context, l *Ledger) error {
	if l.AsOf.IsZero() {
		return nil
	}
	for _, name := range withDetails {
		if f := l.archive.files[name]; f != nil && f.digest != w.objects[name].digest {
			if err := w.write(ctx, name, f.data); err != nil {
				return err
			}
		}
	}
	head := document{Since: l.Since, AsOf: l.AsOf, Rate: l.rate, Days: []*day{&l.today}, TreeAtUpgrade: l.treeAtUpgrade, Users: l.users}
	if err := w.write(ctx, headName, head.encode(gzip.BestSpeed)); err != nil {
		return err
	}
	for _, name := range ObjectNames() {
		if w.objects[name].problem == "" {
			continue
		}
		if o, err := w.store.Read(ctx, name); err == nil && len(o.Data) == 0 { // An administrator has deleted it.
			w.objects[name] = &knownObject{version: o.Version}
		}
	}
	return nil
}

func (w *Writer) write(ctx context.Context, name string, data []byte) error {
	if w.objects[name].problem == "" {
		if err := w.tryWrite(ctx, name, data); !errors.Is(err, ErrConflict) {
			return err
		}
	}
	before := w.objects[name]
	o, err := w.read(ctx, name)
	if err != nil {
		return err
	}
	switch stored := w.objects[name]; {
	case stored.problem != "":
		if err := w.keep(ctx, o.Data); err != nil {
			return fmt.Errorf("keep the damaged data of %s: %w", name, err)
		}
	case stored.isValid && stored.digest != before.digest && !slices.Contains(before.attempts, stored.digest):
		w.objects[name] = before
		return ErrConflict
	}
	return w.tryWrite(ctx, name, data)
}

func (w *Writer) tryWrite(ctx context.Context, name string, data []byte) error {
	known, sum := w.objects[name], sha256.Sum256(data)
	version, err := w.store.Write(ctx, name, Object{Data: data, Version: known.version})
	if err == nil {
		w.objects[name] = &knownObject{version: version, digest: sum, isValid: true}
	} else if len(known.attempts) < maxAttempts {
		known.attempts = append(known.attempts, sum)
	}
	return err
}

// keep copies damaged data to an object that is never overwritten.
func (w *Writer) keep(ctx context.Context, data []byte) error {
	for _, name := range damagedNames {
		o, err := w.read(ctx, name)
		if err != nil || bytes.Equal(o.Data, data) {
			return err
		}
		if len(o.Data) == 0 {
			if _, err := w.store.Write(ctx, name, Object{Data: data, Version: o.Version}); err != nil {
				return err
			}
			_, err = w.read(ctx, name)
			return err
		}
	}
	return fmt.Errorf("all %d places for it are taken; save and delete one of them, such as %s",
		damagedCopies, w.objects[damagedNames[0]].fullName)
}
