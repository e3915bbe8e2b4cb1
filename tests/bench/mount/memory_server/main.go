// A plain 9P2000 file server in memory, on the unix socket that its argument names. It shows how fast 9pfuse can be at best.
package main

import (
	"context"
	"log"
	"net"
	"os"
	"sync"

	"9fans.net/go/plan9"
	"9fans.net/go/plan9/srv9p"
)

type contents struct {
	sync.Mutex
	bytes []byte
}

func main() {
	listener, err := net.Listen("unix", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	connection, err := listener.Accept()
	if err != nil {
		log.Fatal(err)
	}
	server := &srv9p.Server{
		Tree:   srv9p.NewTree("bench", "bench", plan9.DMDIR|0777, nil),
		Create: create,
		Read:   read,
		Write:  write,
		Wstat:  wstat,
	}
	server.Serve(connection, connection)
}

func create(_ context.Context, fid *srv9p.Fid, name string, perm plan9.Perm, _ uint8) (plan9.Qid, error) {
	file, err := fid.File().Create(name, "bench", perm|0777, new(contents))
	if err != nil {
		return plan9.Qid{}, err
	}
	fid.SetFile(file)
	return file.Stat.Qid, nil
}

func read(_ context.Context, fid *srv9p.Fid, into []byte, offset int64) (int, error) {
	file := fid.File().Aux.(*contents)
	file.Lock()
	defer file.Unlock()
	return fid.ReadBytes(into, offset, file.bytes)
}

func write(_ context.Context, fid *srv9p.Fid, data []byte, offset int64) (int, error) {
	file := fid.File().Aux.(*contents)
	file.Lock()
	defer file.Unlock()
	if missing := int(offset) + len(data) - len(file.bytes); missing > 0 {
		file.bytes = append(file.bytes, make([]byte, missing)...)
	}
	fid.File().Stat.Length = uint64(len(file.bytes))
	return copy(file.bytes[offset:], data), nil
}

// wstat takes only the time. Every file stays open to every user, since the library knows no groups.
func wstat(_ context.Context, fid *srv9p.Fid, changes *plan9.Dir) error {
	if changes.Mtime != ^uint32(0) {
		fid.File().Stat.Mtime = changes.Mtime
	}
	return nil
}
