package ledger

import (
	"context"
	"errors"
	"strconv"
)

// Store keeps the objects of a ledger. Its names are the ones of ObjectNames. Reads may run in parallel.
type Store interface {
	// Read returns an object. One that does not exist has no data and no version.
	Read(ctx context.Context, name string) (Object, error)
	// Write stores the data of an object and returns its new version. It fails with ErrConflict unless the stored object has
	// the version of the given one.
	Write(ctx context.Context, name string, o Object) (version string, err error)
}

// Object is one object in a Store.
type Object struct {
	Data    []byte
	Version string
	// FullName is the name by which an administrator finds the object. Read sets it if the store adds something to the names.
	FullName string
}

// ErrConflict means that somebody else has written the ledger.
var ErrConflict = errors.New("another process has written the ledger")

// MemoryStore is a Store for simulations.
type MemoryStore map[string]Object

// Read implements Store.
func (s MemoryStore) Read(_ context.Context, name string) (Object, error) { return s[name], nil }

// Write implements Store.
func (s MemoryStore) Write(_ context.Context, name string, o Object) (string, error) {
	if o.Version != s[name].Version {
		return "", ErrConflict
	}
	writes, _ := strconv.Atoi(o.Version) // A new object has had none.
	o.Version = strconv.Itoa(writes + 1)
	s[name] = o
	return o.Version, nil
}
