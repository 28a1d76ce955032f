// Calls Kodo's admin code. Only the names of its functions and fields are known, not their exact types, so the calls use reflection.

package nsq

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"example.invalid/kodo/config"
)

// Returns the first result and the error, if there is one.
func replayCall(function reflect.Value, arguments ...any) (reflect.Value, error) {
	var values []reflect.Value
	for i, argument := range arguments {
		values = append(values, reflect.ValueOf(argument).Convert(function.Type().In(i)))
	}
	results := function.Call(values)
	err, _ := results[len(results)-1].Interface().(error)
	return results[0], err
}

func replayAdmin(t *testing.T, method string, arguments ...any) (reflect.Value, error) {
	config.C.NSQ.Lookupd = os.Getenv("REPLAY_LOOKUPD")
	admin, err := replayCall(reflect.ValueOf(NewNsqAdmin), config.C.NSQ.Lookupd, 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	return replayCall(admin.MethodByName(method), arguments...)
}

func replayResult(t *testing.T, method string, arguments ...any) reflect.Value {
	result, err := replayAdmin(t, method, arguments...)
	if err != nil {
		t.Fatal(err)
	}
	return reflect.Indirect(result)
}

// REPLAY_SUMS has what the Brokers themselves report, by Kodo's field names.
func replayExpectSums(t *testing.T, stats reflect.Value) {
	var sums map[string]any
	if err := json.Unmarshal([]byte(os.Getenv("REPLAY_SUMS")), &sums); err != nil {
		t.Fatal(err)
	}
	for field, wanted := range sums {
		if got := reflect.Indirect(stats).FieldByName(field); fmt.Sprint(got) != fmt.Sprint(wanted) {
			t.Errorf("%s is %v, but the Brokers have %v", field, got, wanted)
		}
	}
}

func TestTopicNodes(t *testing.T) {
	producers := replayResult(t, "GetTopicNodes", "events").FieldByName("Producers")
	if producers.Len() != 3 {
		t.Fatalf("%d nodes instead of 3", producers.Len())
	}
	for i := 0; i < producers.Len(); i++ {
		if reflect.Indirect(producers.Index(i)).FieldByName("Hostname").String() == "" {
			t.Errorf("node %d has no hostname", i)
		}
	}
}

func TestChannelStats(t *testing.T) {
	replayExpectSums(t, replayResult(t, "GetChannelStats", "events", "workers"))
}

func TestTopicStats(t *testing.T) {
	replayExpectSums(t, replayResult(t, "GetTopicStats", "events").MapIndex(reflect.ValueOf("workers")))
}

func TestCleanupStopsAtDiscovery(t *testing.T) {
	deleted, err := replayAdmin(t, "DeleteChannels", "events", []string{"workers"})
	if err == nil || !strings.Contains(err.Error(), "cleanup compatibility is disabled") || deleted.Len() != 0 {
		t.Fatalf("deleted %v, error %v", deleted, err)
	}
}
