package taskmeta

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"

	"github.com/proffer-go/proffer/resource"
)

// This file has the labels for keys and semaphores. No key or value is longer than PoolLabel. So a master with a small
// Bounds.LabelBytes takes them if it takes a pool.

const (
	// WeightsLabel marks a framework that asks for msg.Standing.Weights.
	WeightsLabel = "proffer/fair"

	keyLabel       = "proffer/key"
	semaphoreLabel = "proffer/slot"

	digestBytes  = 9
	digestLength = digestBytes / 3 * 4
)

// Locks has the digests of the key and the semaphore of a task; "" means none. They travel as labels of the task, which every agent
// stores. A master repeats them only in its answers to a reconciliation. Reports leave them out, because a short key can be guessed.
type Locks struct{ Key, Semaphore string }

// DigestOf returns the digest of a key, or of the name of a semaphore. It must never change, because tasks outlive an upgrade.
func DigestOf(name string) string {
	sum := sha256.Sum256([]byte(name))
	return base64.RawURLEncoding.EncodeToString(sum[:digestBytes])
}

// IsLock reports whether Locks.AddTo has written l.
func IsLock(l resource.Label) bool {
	isOwn := l.Key == keyLabel || l.Key == semaphoreLabel
	return isOwn && l.Value != nil && len(*l.Value) == digestLength
}

// AddTo returns labels, and one more for each lock. It does not change the slice.
func (locks Locks) AddTo(labels []resource.Label) []resource.Label {
	if locks.Key != "" {
		labels = append(slices.Clip(labels), resource.Label{Key: keyLabel, Value: new(locks.Key)})
	}
	if locks.Semaphore != "" {
		labels = append(slices.Clip(labels), resource.Label{Key: semaphoreLabel, Value: new(locks.Semaphore)})
	}
	return labels
}

// Len returns the number of labels that AddTo adds.
func (locks Locks) Len() int { return (len(locks.Key) + len(locks.Semaphore)) / digestLength }

// LocksOf reads what Locks.AddTo has written.
func LocksOf(labels []resource.Label) (locks Locks) {
	for _, l := range labels {
		switch {
		case !IsLock(l):
		case l.Key == keyLabel:
			locks.Key = *l.Value
		default:
			locks.Semaphore = *l.Value
		}
	}
	return locks
}
