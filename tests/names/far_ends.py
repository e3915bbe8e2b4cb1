"""Small servers on all addresses of a host. Each request is printed with the address at which it arrived."""
import http.server
import socket
import socketserver
import struct
import threading


def own_address(handler):
    return handler.request.getsockname()[0].removeprefix("::ffff:")


class Web(http.server.BaseHTTPRequestHandler):
    """Answers /address with its address, and refuses other paths. As a proxy, it answers by itself."""

    def answer(self):
        self.rfile.read(int(self.headers.get("content-length", 0)))
        print(own_address(self), self.path)
        self.send_response(200 if self.path.endswith("/address") else 403)
        self.end_headers()
        self.wfile.write(own_address(self).encode())

    do_GET = do_POST = do_PUT = answer

    def log_message(self, *_):
        pass


class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        while data := self.request.recv(4096):
            self.request.sendall(data)


class Modbus(socketserver.BaseRequestHandler):
    """Every holding register has the last byte of its address."""

    def handle(self):
        last = socket.inet_pton(socket.AF_INET6, self.request.getsockname()[0])[-1]
        while request := self.request.recv(12):
            self.request.sendall(request[:4] + struct.pack(">HBBBH", 5, request[6], 3, 2, last))


class Server(socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET6


for port, handler in (8000, Web), (7000, Echo), (502, Modbus):
    threading.Thread(target=Server(("::", port), handler).serve_forever).start()
print("listening")
