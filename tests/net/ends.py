"""Both ends of the connections that the tests make: ends.py ROLE PORT."""
import hashlib, os, resource, socket, sys, threading, time

role, address = sys.argv[1], ("127.0.0.1", int(sys.argv[2]))
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def answer(peer):
    """Echoes. The role serve adds the input's hash after its end."""
    print("accepted", flush=True)
    digest = hashlib.sha256()
    with peer:
        try:
            while data := peer.recv(1 << 18):
                digest.update(data)
                peer.sendall(data)
            peer.sendall(digest.digest() if role == "serve" else b"")
        except OSError as error:
            print(type(error).__name__, flush=True)


def stall(peer):
    """Never reads, and writes until the other end takes no more."""
    print("accepted", flush=True)
    peer.settimeout(1 if role == "never-read" else 0.3)
    try:
        for _ in range(3000):
            peer.sendall(bytes(1 << 16))
        print("never stalled", flush=True)
    except OSError as error:
        print("stalled" if isinstance(error, TimeoutError) else "closed", flush=True)
    time.sleep(600)


def greeted():
    peer = socket.create_connection(address)
    peer.sendall(b"x")
    assert peer.recv(1) == b"x"
    return peer


if role in ("serve", "echo", "deaf"):
    server = socket.create_server(address, backlog=1024)
    print("listening", server.getsockname()[1], flush=True)
    while True:
        threading.Thread(target=stall if role == "deaf" else answer, args=[server.accept()[0]], daemon=True).start()
elif role == "exchange":
    data, peer = os.urandom(24 << 20), socket.create_connection(address)
    threading.Thread(target=lambda: (peer.sendall(data), peer.shutdown(socket.SHUT_WR))).start()
    print("whole" if peer.makefile("rb").read() == data + hashlib.sha256(data).digest() else "damaged")
elif role == "wait":
    peer = greeted()
    print("connected", flush=True)
    try:
        print("ended", peer.recv(1))
    except OSError as error:
        print(type(error).__name__)
elif role == "never-read":
    stall(greeted())
elif role == "crowd":
    peers = [socket.create_connection(address) for _ in range(2000)]
    for i, peer in enumerate(peers):
        peer.sendall(b"%04d" % i)
    print(sum(peer.recv(4) == b"%04d" % i for i, peer in enumerate(peers)), "answered", flush=True)
    time.sleep(600)
elif role == "flood":
    first, peers = greeted(), [socket.socket() for _ in range(10_000)]
    for peer in peers:
        peer.setblocking(False)
        peer.connect_ex(address)
    print("flooded", flush=True)
    while True:
        first.sendall(b"y")
        assert first.recv(1) == b"y"
        print("alive", flush=True)
        time.sleep(0.5)
