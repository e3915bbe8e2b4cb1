import { Buffer } from "node:buffer";
import { connect, createServer, type Server } from "node:net";

/** A way to a node that shows each reply to `onReply`, which may change it. If that returns a promise, the reply waits for it. */
export function replyProxy(socket: string, onReply: (frame: Buffer) => unknown): Server {
  return createServer((client) => {
    const node = client.pipe(connect(socket));
    for (const [one, other] of [[client, node], [node, client]]) {
      one.on("error", () => {}).on("close", () => other.destroy());
    }
    let rest = Buffer.alloc(0);
    node.on("data", (bytes: Buffer) => {
      rest = Buffer.concat([rest, bytes]);
      while (rest.length >= 4 && rest.length >= rest.readUInt32LE(0)) {
        const frame = rest.subarray(0, rest.readUInt32LE(0));
        rest = rest.subarray(frame.length);
        const held = onReply(frame);
        if (held instanceof Promise) held.then(() => client.write(frame));
        else client.write(frame);
      }
    });
  });
}
