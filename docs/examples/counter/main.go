// A server in Go: each write to the file count adds one to it. It speaks 9P2000 on its standard input and output.
//
//	go build -o counter . && lux9 server add counter --at /counter --exec -- ./counter
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"sync/atomic"

	"9fans.net/go/plan9"
	"9fans.net/go/plan9/srv9p"
)

func main() {
	var count atomic.Int64
	tree := srv9p.NewTree("counter", "counter", plan9.DMDIR|0555, nil)
	if _, err := tree.Root.Create("count", "counter", 0666, nil); err != nil {
		log.Fatal(err)
	}
	server := &srv9p.Server{
		Tree: tree,
		Read: func(_ context.Context, fid *srv9p.Fid, data []byte, offset int64) (int, error) {
			return fid.ReadString(data, offset, fmt.Sprintln(count.Load()))
		},
		Write: func(_ context.Context, _ *srv9p.Fid, data []byte, _ int64) (int, error) {
			count.Add(1)
			return len(data), nil
		},
	}
	// The standard error is the server's log.
	log.Print("counting")
	server.Serve(os.Stdin, os.Stdout)
}
