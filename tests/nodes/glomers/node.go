// A node for broadcast and kafka, in the usual style of Go solutions to Gossip Glomers: it starts a
// goroutine for each message, waits for replies on channels, and logs all its traffic.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"
	"time"
)

type object = map[string]any

type body struct {
	Type      string
	MsgID     int `json:"msg_id"`
	InReplyTo int `json:"in_reply_to"`
	Message   int
	Key       string
	Keys      []string
	Msg       int
	Offsets   map[string]int
	Value     []int
	NodeIDs   []string `json:"node_ids"`
}

type message struct {
	Src, Dest string
	Body      body
}

var (
	lock       sync.Mutex
	self       string
	neighbours []string
	lastID     int
	waiting    = map[int]chan body{}
	seen       = map[int]bool{}
	values     = []int{}
)

func send(dest string, fields object) {
	line, err := json.Marshal(object{"src": self, "dest": dest, "body": fields})
	if err != nil {
		log.Fatal(err)
	}
	log.Printf("sent %s", line)
	fmt.Printf("%s\n", line)
}

// call returns the reply to a request, or an empty body after a second.
func call(dest string, fields object) body {
	replies := make(chan body, 1)
	lock.Lock()
	lastID++
	fields["msg_id"], waiting[lastID] = lastID, replies
	lock.Unlock()
	send(dest, fields)
	timeout := time.NewTimer(time.Second)
	defer timeout.Stop()
	select {
	case reply := <-replies:
		return reply
	case <-timeout.C:
		return body{}
	}
}

func spread(value int, source string) {
	lock.Lock()
	defer lock.Unlock()
	if seen[value] {
		return
	}
	seen[value], values = true, append(values, value)
	for _, neighbour := range neighbours {
		go func(dest string) {
			for dest != source && call(dest, object{"type": "broadcast", "message": value}).Type == "" {
			}
		}(neighbour)
	}
}

func load(key string) []int {
	return call("lin-kv", object{"type": "read", "key": key}).Value
}

// push appends a value to a stored list, and returns its index.
func push(key string, value int) int {
	for {
		old := load(key)
		swap := object{"type": "cas", "key": key, "from": old, "to": append(old, value), "create_if_not_exists": true}
		if call("lin-kv", swap).Type == "cas_ok" {
			return len(old)
		}
	}
}

func handle(request message) {
	it, found := request.Body, object{}
	reply := object{"type": it.Type + "_ok", "in_reply_to": it.MsgID}
	switch it.Type {
	case "init":
		// All values pass through the first node.
		if self, neighbours = request.Dest, it.NodeIDs[:1]; self == it.NodeIDs[0] {
			neighbours = it.NodeIDs[1:]
		}
	case "broadcast":
		spread(it.Message, request.Src)
	case "read":
		lock.Lock()
		reply["messages"] = values
		lock.Unlock()
	case "send":
		reply["offset"] = push("log/"+it.Key, it.Msg)
	case "poll":
		for key, from := range it.Offsets {
			entries := [][2]int{}
			for offset, value := range load("log/" + key) {
				if offset >= from {
					entries = append(entries, [2]int{offset, value})
				}
			}
			found[key] = entries
		}
		reply["msgs"] = found
	case "commit_offsets":
		for key, offset := range it.Offsets {
			call("lin-kv", object{"type": "write", "key": "committed/" + key, "value": []int{offset}})
		}
	case "list_committed_offsets":
		for _, key := range it.Keys {
			for _, offset := range load("committed/" + key) {
				found[key] = offset
			}
		}
		reply["offsets"] = found
	}
	send(request.Src, reply)
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var request message
		if err := json.Unmarshal(lines.Bytes(), &request); err != nil {
			log.Fatal(err)
		}
		log.Printf("received %s", lines.Bytes())
		if id := request.Body.InReplyTo; id != 0 {
			lock.Lock()
			if replies := waiting[id]; replies != nil {
				replies <- request.Body
			}
			delete(waiting, id)
			lock.Unlock()
		} else {
			go handle(request)
		}
	}
}
