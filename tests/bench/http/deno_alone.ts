/**
 * Deno's HTTP server by itself: a folder without 9P, tokens, Hono, headers or any check. Small files come from memory.
 *
 *     deno run -A tests/bench/http/deno_alone.ts FOLDER PORT
 */
import { basename } from "node:path";
import { serveConnection } from "../../../services/http/serve_connection.ts";

const PIECE_BYTES = 256 * 1024;

const [folder, port] = Deno.args;
const small = Deno.readFileSync(`${folder}/small`);

for await (const conn of Deno.listen({ hostname: "127.0.0.1", port: Number(port) })) {
  conn.setNoDelay();
  serveConnection(conn, answer, new Set());
}

async function answer({ method, url, body }: Request): Promise<Response> {
  if (url.endsWith("/small")) return new Response(small);
  const path = `${folder}/${basename(url)}`;
  if (method === "PUT") {
    await Deno.writeFile(path, body!);
    return new Response();
  }
  const file = Deno.openSync(path);
  const piece = new Uint8Array(PIECE_BYTES);
  const pieces = new ReadableStream({
    pull(controller) {
      const count = file.readSync(piece);
      if (count !== null) return controller.enqueue(piece.subarray(0, count));
      file.close();
      controller.close();
    },
  }, { highWaterMark: 0 });
  return new Response(pieces, { headers: { "content-length": `${file.statSync().size}` } });
}
