package main

import (
	"math"
	"strings"

	"github.com/anishathalye/porcupine"
)

// reduce makes operations of unknown outcome cheap to check without changing the result. Otherwise the checker would
// try every order of them. Other clients' reads constrain them:
//
//   - A value that was read must have been written before that read returned, which bounds the write's return time.
//   - A write whose value was never read can be dropped, unless it explains a failed compare-and-swap. With
//     explainsSwaps, all operations on such a register are kept. The caller first tries without them, which
//     decides every history that does not need them.
//   - A list only grows, so the longest list that was read determines the order of its appends.
func reduce(operations []porcupine.Operation, explainsSwaps bool) []porcupine.Operation {
	seen := map[string]int64{} // The earliest return time of an operation that observed each value.
	failedSwap := false
	longest := ""
	for _, one := range operations {
		op := one.Input.(operation)
		if op.Unknown {
			continue
		}
		for _, value := range observedValues(op) {
			if before, known := seen[value]; !known || one.Return < before {
				seen[value] = one.Return
			}
		}
		if op.Kind == "read" && len(op.Value) > len(longest) {
			longest = op.Value
		}
		failedSwap = failedSwap || (op.Kind == "cas" && !op.Found)
	}
	kept := make([]porcupine.Operation, 0, len(operations))
	for _, one := range operations {
		op := one.Input.(operation)
		op.longest = longest
		one.Input = op
		if !op.Unknown {
			kept = append(kept, one)
			continue
		}
		if end, known := seen[op.Value]; known {
			// Each value is written once, so an observation before this call makes the history illegal anyway.
			one.Return = max(end, one.Call)
			kept = append(kept, one)
		} else if failedSwap && explainsSwaps {
			one.Return = math.MaxInt64
			kept = append(kept, one)
		}
	}
	return kept
}

// isPrefixCompatible reports whether one list is a prefix of the other.
func isPrefixCompatible(list, longest string) bool {
	return longest == "" || strings.HasPrefix(longest+",", list+",") || strings.HasPrefix(list, longest+",")
}

// observedValues returns the values that must have been written before this operation returned.
func observedValues(op operation) []string {
	switch {
	case op.Kind == "read" && op.Object == "list":
		return strings.Split(op.Value, ",")
	case op.Kind == "read":
		return []string{op.Value}
	case op.Kind == "cas" && op.Found:
		return []string{op.Expected}
	}
	return nil
}
