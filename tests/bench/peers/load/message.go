package main

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
	"strconv"
	"time"
)

const (
	messageBytes = 256
	stampBytes   = 16
	textBytes    = 1 << 20
)

// A batch is a run of numbered messages for one partition.
type batch struct {
	first, count int
	due          time.Duration
}

// slot numbers the partitions of all tenants. Batches go to the slots in turn.
func (b batch) slot() int      { return b.first / b.count % partitions }
func (b batch) tenant() int    { return b.slot() % tenants }
func (b batch) partition() int { return b.slot() / tenants }

func (b batch) message(i int) []byte { return b.appendMessage(make([]byte, 0, messageBytes), i) }

// appendMessage appends a JSON object with the message's number, the time when it was due, and text.
func (b batch) appendMessage(to []byte, i int) []byte {
	end := len(to) + messageBytes - len(`"}`)
	var stamp [stampBytes]byte
	binary.BigEndian.PutUint64(stamp[:], uint64(b.first+i))
	binary.BigEndian.PutUint64(stamp[8:], uint64(b.due))
	to = hex.AppendEncode(append(to, `{"stamp":"#`...), stamp[:])
	to = append(to, `","text":"`...)
	to = append(to, text[rand.IntN(textBytes-messageBytes):][:end-len(to)]...)
	return append(to, `"}`...)
}

// readStamp searches for the stamp, because pgmq reorders and respaces JSON.
func readStamp(message []byte) (number uint64, due time.Duration, ok bool) {
	_, digits, _ := bytes.Cut(message, []byte("#"))
	var stamp [stampBytes]byte
	n, _ := hex.Decode(stamp[:], digits[:min(len(digits), 2*stampBytes)])
	return binary.BigEndian.Uint64(stamp[:]), time.Duration(binary.BigEndian.Uint64(stamp[8:])), n == stampBytes
}

// text follows the recipe of the loader's Filler, which compresses about 3:1.
var text = func() (text []byte) {
	const letters = "etaoinshrdlcumwfgypbvk"
	random := rand.New(rand.NewPCG(1, 1))
	words := make([][]byte, 600)
	for i := range words {
		for range 2 + random.IntN(8) {
			words[i] = append(words[i], letters[min(random.IntN(len(letters)), random.IntN(len(letters)))])
		}
	}
	for len(text) < textBytes {
		if random.Float64() < 0.08 {
			text = strconv.AppendInt(text, random.Int64N(100_000), 10)
		} else {
			uniform := random.Float64()
			text = append(text, words[int(float64(len(words))*uniform*uniform)]...)
		}
		text = append(text, ' ')
	}
	return text
}()
