/** A static web server on loopback. */
export function serveFolder(folder: string): AsyncDisposable & { url: string } {
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ url }) =>
      Deno.readFile(folder + decodeURIComponent(new URL(url).pathname))
        .then((bytes) => new Response(bytes), () => new Response(null, { status: 404 })),
  );
  return { url: `http://127.0.0.1:${server.addr.port}`, [Symbol.asyncDispose]: () => server.shutdown() };
}
