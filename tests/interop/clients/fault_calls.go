// The main loop of the Go drivers for faults, whose folders link to this file. README.md describes the calls.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	linger     = 20 * time.Millisecond
	batchPause = 300 * time.Millisecond // Longer than a slow AddPartitionsToTxn, during which batches would merge.
	pollTime   = 500 * time.Millisecond
)

// The arguments of the program.
var (
	bootstrap      []string
	requestTimeout time.Duration
	sessionTimeout time.Duration
)

// Returns what the session's method for the verb returns.
func (s *session) call(verb string, words []string) ([]string, error) {
	switch verb {
	case "producer":
		s.topic, s.hasKeys = words[1], words[2] == "keys"
		return nil, s.openProducer(words[0])
	case "send":
		return nil, s.send(words)
	case "begin":
		return nil, s.begin()
	case "send-offset":
		return nil, s.sendOffset(words[0])
	case "commit", "abort":
		return nil, s.end(verb == "commit")
	case "consumer":
		s.topic = words[1]
		return nil, s.openConsumer(words[0])
	case "poll":
		return s.poll()
	case "commit-offset":
		offset, _ := strconv.ParseInt(words[0], 10, 64)
		return nil, s.commitOffset(offset)
	case "close":
		return nil, s.close()
	}
	panic("unknown verb " + verb)
}

func main() {
	bootstrap = strings.Split(os.Args[1], ",")
	requestTimeout, _ = time.ParseDuration(os.Args[2] + "ms")
	sessionTimeout, _ = time.ParseDuration(os.Args[3] + "ms")
	sessions := map[string]*session{}
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		name, verb := words[0], words[1]
		if verb == "producer" || verb == "consumer" {
			sessions[name] = &session{name: name}
		}
		go func(s *session) {
			if results, err := s.call(verb, words[2:]); err != nil {
				fmt.Println(name, "failed", strings.Join(strings.Fields(err.Error()), " "))
			} else {
				fmt.Println(name, "ok", strings.Join(results, " "))
			}
		}(sessions[name])
	}
}
