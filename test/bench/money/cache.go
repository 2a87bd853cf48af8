package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/gob"
	"fmt"
	"os"
	"path/filepath"

	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// cache is a folder with results of the tuned baselines, which do not depend on capmgr's decisions. The empty cache keeps nothing.
type cache string

// result returns the result that is kept under a key. If there is none, it calls run and keeps its result.
func (c cache) result(key string, run func() *replay.Result) (*replay.Result, error) {
	if c == "" {
		return run(), nil
	}
	path, result := filepath.Join(string(c), fmt.Sprintf("%x", sha256.Sum256([]byte(key)))), &replay.Result{}
	data, err := os.ReadFile(path)
	if err == nil {
		err = gob.NewDecoder(bytes.NewReader(data)).Decode(result)
	}
	if err == nil {
		return result, nil
	}
	result = run()
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(result); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(string(c), 0o750); err != nil {
		return nil, err
	}
	return result, os.WriteFile(path, encoded.Bytes(), 0o600)
}
