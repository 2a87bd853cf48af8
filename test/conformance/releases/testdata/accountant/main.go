// Accountant continues a ledger with the code of the release in which it is built. It reads a store and some snapshots from its standard
// input, and writes the store to its standard output.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"

	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func main() {
	var in struct {
		Store     ledger.MemoryStore
		Snapshots []*snapshot.Snapshot
	}
	check(json.NewDecoder(os.Stdin).Decode(&in))
	l, writer, err := ledger.Open(context.Background(), in.Store)
	check(err)
	if len(l.Damage) > 0 {
		log.Fatal(l.Damage)
	}
	accountant := ledger.NewAccountant(l, nil)
	for _, s := range in.Snapshots {
		accountant.Observe(s, nil)
	}
	check(writer.Save(context.Background(), accountant.Ledger()))
	check(json.NewEncoder(os.Stdout).Encode(in.Store))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
