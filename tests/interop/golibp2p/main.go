// A stock go-libp2p peer: golibp2p KEY_FILE ADDRESS connects to a node, and prints what identify says of it as JSON.
package main

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"log"
	"os"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/peer"
)

func main() {
	block, _ := pem.Decode(must(os.ReadFile(os.Args[1])))
	secret := must(x509.ParsePKCS8PrivateKey(block.Bytes)).(ed25519.PrivateKey)
	// With its defaults, it offers TLS before Noise.
	host := must(libp2p.New(libp2p.Identity(must(crypto.UnmarshalEd25519PrivateKey(secret))), libp2p.NoListenAddrs))
	defer host.Close()
	identified := must(host.EventBus().Subscribe(new(event.EvtPeerIdentificationCompleted)))

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := host.Connect(ctx, *must(peer.AddrInfoFromString(os.Args[2]))); err != nil {
		log.Fatal(err)
	}
	select {
	case <-ctx.Done():
		log.Fatal("the node did not identify itself")
	case got := <-identified.Out():
		node := got.(event.EvtPeerIdentificationCompleted)
		state := node.Conn.ConnState()
		json.NewEncoder(os.Stdout).Encode(map[string]any{
			"agent":     node.AgentVersion,
			"protocols": node.Protocols,
			"addresses": node.ListenAddrs,
			"security":  state.Security,
			"muxer":     state.StreamMultiplexer,
		})
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
