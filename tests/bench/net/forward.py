"""Both ends of forward.ts. `serve PORT` is the target, and `measure PORT` prints MB/s down, MB/s up and a round trip in ms."""
import socket, statistics, sys, time

SECONDS, PIECE = 1.5, bytes(1 << 18)
address = ("127.0.0.1", int(sys.argv[2]))


def send(peer):
    end = time.monotonic() + SECONDS
    while time.monotonic() < end:
        peer.sendall(PIECE)
    peer.shutdown(socket.SHUT_WR)


def rate_of_receiving(peer):
    buffer, total = bytearray(len(PIECE)), 0
    peer.recv_into(buffer)
    start = time.monotonic()
    while count := peer.recv_into(buffer):
        total += count
    return total / (time.monotonic() - start) / 1e6


def begin(kind):
    peer = socket.create_connection(address)
    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    peer.sendall(kind)
    assert peer.recv(1) == kind
    return peer


if sys.argv[1] == "serve":
    server = socket.create_server(address)
    print("listening", flush=True)
    while True:
        with server.accept()[0] as peer:
            peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            peer.sendall(kind := peer.recv(1))
            if kind == b"d":
                send(peer)
            elif kind == b"u":
                peer.sendall(b"%f" % rate_of_receiving(peer))
            while kind == b"e" and (data := peer.recv(64)):
                peer.sendall(data)

down = rate_of_receiving(begin(b"d"))
send(peer := begin(b"u"))
up, peer, trips = float(peer.makefile().read()), begin(b"e"), []
for _ in range(1000):
    start = time.perf_counter()
    peer.sendall(b"x")
    assert peer.recv(1) == b"x"
    trips.append(time.perf_counter() - start)
print(down, up, statistics.median(trips) * 1000)
