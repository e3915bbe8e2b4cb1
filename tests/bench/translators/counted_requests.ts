import { Buffer } from "node:buffer";
import { once } from "node:events";
import { connect, createServer } from "node:net";

/** The number of 9P requests that `act` sends to a node. It gets the address of a relay to the node's socket. */
export async function countedRequests(
  socket: string,
  act: (address: string) => Promise<unknown>,
): Promise<number> {
  const streams: Buffer[][] = [];
  const relay = createServer((client) => {
    const pieces: Buffer[] = [];
    streams.push(pieces);
    const node = connect(socket);
    client.on("data", (piece: Buffer) => pieces.push(piece)).on("error", () => node.destroy());
    client.pipe(node).pipe(client);
  });
  await once(relay.listen(`${socket}.counted`), "listening");
  await act(`unix!${socket}.counted`).finally(() => relay.close());
  let count = 0;
  for (const bytes of streams.map((pieces) => Buffer.concat(pieces))) {
    for (let at = 0; at < bytes.length; at += bytes.readUInt32LE(at)) count++;
  }
  return count;
}
