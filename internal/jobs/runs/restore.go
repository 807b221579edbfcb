package runs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/offer/registry"
)

// This file has what backups know about the stored runs. It reads no whole run, so it also works for runs that this release cannot
// read.

const (
	jumpUnit = 1_000_000 // more than the runs that are submitted between a backup and its restore
	minJumps = 100       // to choose from
)

// idOfHeader returns the number of the run whose header has this key, or 0 for other keys.
func idOfHeader(key string) int {
	if id, _ := strconv.Atoi(strings.TrimPrefix(key, "run/")); id > 0 && key == headerKey(id) {
		return id
	}
	return 0
}

// CountStored returns the number of runs in the content of a store.
func CountStored(data map[string][]byte) (n int) {
	for key := range data {
		if idOfHeader(key) > 0 {
			n++
		}
	}
	return n
}

// Restored returns the content of a store as a restore must write it: the original may have gone on since the backup.
func Restored(saved map[string][]byte) (map[string][]byte, error) {
	data := make(map[string][]byte, len(saved)+1)
	for key, value := range saved {
		data[key] = value
		if strings.HasPrefix(key, "fate/") {
			data[key] = unconfirmed(value)
		}
	}
	return data, skipIDs(data)
}

// unconfirmed turns a running fate into a launched one, and keeps all other fields. If the command has ended since the backup, its agent
// has forgotten it. Then a launched command runs again, while a running one would count as failed.
func unconfirmed(fate []byte) []byte {
	var fields map[string]json.RawMessage
	if json.Unmarshal(fate, &fields) != nil || !bytes.Equal(fields["state"], encode(Running)) {
		return fate
	}
	fields["state"] = encode(Launched)
	return encode(fields)
}

// skipIDs raises the number of the next run by a random multiple of a million. So a restored store repeats no id of the original. Two
// restores of one backup are unlikely to use the same ids.
func skipIDs(data map[string][]byte) error {
	next := 1
	if text, stored := data[keyNext]; stored {
		if err := strictjson.Unmarshal(text, &next); err != nil {
			return fmt.Errorf("%w: the number of the next run: %w", registry.ErrCorrupt, err)
		}
	}
	last := max(next, 1) - 1
	for key := range data {
		last = max(last, idOfHeader(key))
	}
	// Jumps get shorter near the largest number of a machine with 32 bits.
	jumps := min(max((math.MaxInt32-last)/jumpUnit/3, minJumps), (math.MaxInt-last)/jumpUnit/2)
	if jumps == 0 {
		return errors.New("the numbers of the runs are too large to be raised")
	}
	data[keyNext] = encode(last + 1 + (1+rand.IntN(jumps))*jumpUnit)
	return nil
}
