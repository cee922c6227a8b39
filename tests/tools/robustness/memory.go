// Ends a search that is about to exhaust the machine's memory.
//
// The checker remembers each state that it has tried, and has only a timeout. With a history that it cannot explain quickly, it
// grows until the machine stops responding.

package main

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// reservedKiB is the memory that is left to the test cluster and the page cache.
const reservedKiB = 1 << 20

// isMemoryLow reports whether the text of /proc/meminfo shows less available memory than the reserve.
func isMemoryLow(meminfo string) bool {
	for line := range strings.Lines(meminfo) {
		var availableKiB uint64
		if _, err := fmt.Sscanf(line, "MemAvailable: %d kB", &availableKiB); err == nil {
			return availableKiB < reservedKiB
		}
	}
	return false
}

// exitWhenMemoryIsLow exits the program, because a search cannot be cancelled.
func exitWhenMemoryIsLow() {
	for range time.Tick(time.Second) {
		if meminfo, err := os.ReadFile("/proc/meminfo"); err == nil && isMemoryLow(string(meminfo)) {
			fmt.Fprintln(os.Stderr, "robustness: no verdict, because the search has used up the machine's memory.",
				"Either the history is not linearizable, or too many requests overlap: run the seed again on an idle machine")
			os.Exit(1)
		}
	}
}
