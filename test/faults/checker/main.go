// Checks client histories for linearizability with Porcupine.
//
// Reads one `operation` per line from standard input, and prints one `checkResult` as JSON.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"sort"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// operation is a client's request and its result.
type operation struct {
	Client int    `json:"client"`
	Object string `json:"object"` // "register" or "list"
	Key    int    `json:"key"`
	Kind   string `json:"kind"` // register: read, write, cas; list: read, append
	// The value that was written, appended or read.
	Value string `json:"value"`
	// The value that cas expected.
	Expected string `json:"expected"`
	// True if cas found the expected value.
	Found bool `json:"found"`
	// The client received no result, so the operation may take effect at any time after the call, or never.
	Unknown bool  `json:"unknown"`
	Call    int64 `json:"call"` // nanoseconds on a shared clock
	Return  int64 `json:"return"`
	// For an append, the longest list that any client has read (reduce.go).
	longest string
}

type checkResult struct {
	Result     string   `json:"result"` // ok, illegal, or unknown: not decided in time
	Operations int      `json:"operations"`
	Unknown    int      `json:"unknown"`
	Illegal    []string `json:"illegal"` // the objects whose history is not linearizable
	Undecided  []string `json:"undecided"`
}

// The model covers one object, because a history is linearizable if each object's history is.
var model = porcupine.Model{
	Init: func() interface{} { return "" },
	Step: func(state, input, _ interface{}) (bool, interface{}) {
		return step(state.(string), input.(operation))
	},
	DescribeOperation: func(input, _ interface{}) string { return describe(input.(operation)) },
	DescribeState:     func(state interface{}) string { return state.(string) },
}

// step reports whether the operation's result is possible in this state, and returns the next state. The checker may
// place an operation of unknown outcome anywhere after its call. Placing it last is equivalent to omitting it.
func step(state string, op operation) (bool, string) {
	switch op.Kind {
	case "read":
		return state == op.Value, state
	case "write":
		return true, op.Value
	case "append":
		next := strings.TrimPrefix(state+","+op.Value, ",")
		return isPrefixCompatible(next, op.longest), next
	case "cas":
		found := state == op.Expected
		if !found {
			return op.Unknown || !op.Found, state
		}
		return op.Unknown || op.Found, op.Value
	}
	panic("unknown kind of operation: " + op.Kind)
}

func describe(op operation) string {
	outcome := ""
	if op.Unknown {
		outcome = " (unknown)"
	}
	switch op.Kind {
	case "cas":
		return fmt.Sprintf("cas %s -> %s: %v%s", op.Expected, op.Value, op.Found, outcome)
	case "read":
		return "read -> " + op.Value
	}
	return op.Kind + " " + op.Value + outcome
}

func main() {
	limit := 30 * time.Second
	objects := map[string][]porcupine.Operation{}
	found := checkResult{Result: "ok"}
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var op operation
		if err := json.Unmarshal(lines.Bytes(), &op); err != nil {
			fmt.Fprintln(os.Stderr, "not an operation:", err)
			os.Exit(2)
		}
		if op.Unknown {
			found.Unknown++
			if op.Kind == "read" {
				continue // A read without a result has no effect.
			}
			op.Return = math.MaxInt64
		}
		found.Operations++
		name := fmt.Sprintf("%s %d", op.Object, op.Key)
		objects[name] = append(objects[name], porcupine.Operation{
			ClientId: op.Client, Input: op, Call: op.Call, Output: op, Return: op.Return,
		})
	}
	names := make([]string, 0, len(objects))
	for name := range objects {
		names = append(names, name)
	}
	sort.Strings(names)
	for _, name := range names {
		result, info := porcupine.CheckOperationsVerbose(model, reduce(objects[name], false), limit)
		if result != porcupine.Ok {
			result, info = porcupine.CheckOperationsVerbose(model, reduce(objects[name], true), limit)
		}
		switch result {
		case porcupine.Illegal:
			found.Illegal = append(found.Illegal, name)
			writeVisualisation(info, name)
		case porcupine.Unknown:
			found.Undecided = append(found.Undecided, name)
		}
	}
	if len(found.Illegal) > 0 {
		found.Result = "illegal"
	} else if len(found.Undecided) > 0 {
		found.Result = "unknown"
	}
	if err := json.NewEncoder(os.Stdout).Encode(found); err != nil {
		os.Exit(2)
	}
}

// writeVisualisation writes an HTML view of the history if the first argument names a directory.
func writeVisualisation(info porcupine.LinearizationInfo, name string) {
	if len(os.Args) < 2 {
		return
	}
	file, err := os.Create(fmt.Sprintf("%s/history %s.html", os.Args[1], name))
	if err != nil {
		return
	}
	defer file.Close()
	_ = porcupine.Visualize(model, info, file)
}
