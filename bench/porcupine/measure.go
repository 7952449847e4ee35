// Measures Porcupine on the operations that compare.ts wrote, and prints the same JSON as measure.ts.
// Arguments: the file, the number of checks, and the seconds after which Porcupine gives up.
package main

import (
	"encoding/json"
	"hash/maphash"
	"log"
	"os"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"github.com/anishathalye/porcupine"
)

// The order of KINDS in compare.ts.
const (
	read = iota
	write
	compareAndSet
	appendText
)

// Value is what the operation read or wrote.
type operation[V int | string] struct {
	Kind        int
	Key         string
	From, Value V
	Call, End   int64
	Answered    bool
}

func modelOf[V int | string](first V, hash func(V) uint64) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return first },
		Hash: func(state any) uint64 { return hash(state.(V)) },
		Step: func(state, input, _ any) (bool, any) {
			value, op := state.(V), input.(*operation[V])
			switch {
			case op.Kind == read:
				return value == op.Value, state
			case op.Kind == appendText:
				return true, value + op.Value
			case op.Kind == compareAndSet && value != op.From:
				return !op.Answered, state
			}
			return true, op.Value
		},
		Partition: func(history []porcupine.Operation) (parts [][]porcupine.Operation) {
			places := map[string]int{}
			for _, one := range history {
				key := one.Input.(*operation[V]).Key
				place, isKnown := places[key]
				if !isKnown {
					place = len(parts)
					places[key] = place
					parts = append(parts, nil)
				}
				parts[place] = append(parts[place], one)
			}
			return parts
		},
	}
}

func measure[V int | string](recorded [][]operation[V], model porcupine.Model) {
	checks, err := strconv.Atoi(os.Args[2])
	must(err)
	limit, err := time.ParseDuration(os.Args[3] + "s")
	must(err)
	histories := make([][]porcupine.Operation, len(recorded))
	for i, operations := range recorded {
		for j := range operations {
			op := &operations[j]
			histories[i] = append(histories[i], porcupine.Operation{Input: op, Call: op.Call, Return: op.End})
		}
	}
	names := map[porcupine.CheckResult]string{porcupine.Ok: "yes", porcupine.Illegal: "no", porcupine.Unknown: "unknown"}
	verdicts := make([]string, len(histories))
	var micros []int64
	runtime.GC()
	for len(micros) < checks && verdicts[0] != "unknown" {
		before := processorMicros()
		for i, history := range histories {
			verdicts[i] = names[porcupine.CheckOperationsTimeout(model, history, limit)]
		}
		micros = append(micros, processorMicros()-before)
	}
	must(json.NewEncoder(os.Stdout).Encode(map[string]any{"verdicts": verdicts, "micros": micros}))
}

func processorMicros() int64 {
	var usage syscall.Rusage
	must(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return (usage.Utime.Nano() + usage.Stime.Nano()) / 1000
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	text, err := os.ReadFile(os.Args[1])
	must(err)
	var file struct {
		Numbers [][]operation[int]
		Texts   [][]operation[string]
	}
	must(json.Unmarshal(text, &file))
	if file.Texts == nil {
		measure(file.Numbers, modelOf(-1, func(value int) uint64 { return uint64(value) }))
		return
	}
	seed := maphash.MakeSeed()
	measure(file.Texts, modelOf("", func(text string) uint64 { return maphash.String(seed, text) }))
}
