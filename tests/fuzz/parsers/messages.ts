/** The readers of messages that need keys, sockets or a server to be reached. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { signingKey } from "../../../lib/signing/mod.ts";
import { socketPair } from "../../../lib/supervisor/confine/descriptors.ts";
import { ResumableStream } from "../../../mesh/network/resumable/mod.ts";
import { c } from "../../../os/libc/mod.ts";
import { CarriedSocket } from "../../../services/forward/carried_socket.ts";
import { TUNNEL, Tunnel } from "../../../services/forward/tunnel.ts";
import { S3 } from "../../../services/vaults/bucket/s3.ts";
import { identityOf, recipientOf } from "../../../services/vaults/format/keys.ts";
import { openHead, sealHead } from "../../../services/vaults/format/mod.ts";
import { FORMAT, type Head } from "../../../services/vaults/head/mod.ts";
import { BUCKET, frame, type Parser, sender } from "./parsers.ts";

const SECRET = new Uint8Array(32).fill(7);
const KEY = signingKey(SECRET).publicKey.toHex();
export const HEAD: Head = {
  format: FORMAT,
  volume: "v",
  name: "notes",
  time: 1,
  serial: 1,
  lineage: [],
  readers: [],
  paper: recipientOf(KEY),
  log: [],
  floor: [],
  vector: [],
  addedBytes: 0,
  catalog: [],
  lacking: [],
  statements: [],
  copies: [],
  writers: [],
};

const page = (key: string, more: string) =>
  `<ListBucketResult>\n<Contents><Key>p/${key}</Key></Contents>\n${more}</ListBucketResult>`;

export const MESSAGES: Readonly<Record<string, Parser>> = {
  "a vault's head": {
    samples: [await sealHead(HEAD, SECRET)],
    async run(input) {
      const opened = await openHead(new Uint8Array(input), [identityOf(SECRET)]);
      if (opened) assert.deepEqual(opened, { head: HEAD, by: KEY });
    },
  },
  "pages of an S3 listing": {
    samples: [
      Buffer.from(
        page("a", "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"),
      ),
    ],
    async run(input) {
      const pages = [new Uint8Array(input), page("last", "<IsTruncated>false</IsTruncated>")];
      await using server = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        () => new Response(pages.shift()),
      );
      const s3 = new S3({ ...BUCKET, endpoint: `http://127.0.0.1:${server.addr.port}`, bucket: "s3://b/p" });
      assert.equal((await s3.list("", new AbortController().signal)).at(-1), "last");
    },
  },
  "frames of a tunnel": {
    samples: [Buffer.concat([
      frame(TUNNEL.open, 1),
      frame(TUNNEL.open, 2),
      frame(TUNNEL.data, 1, 4),
      Buffer.from("data"),
      frame(TUNNEL.credit, 1, 9),
      frame(TUNNEL.end, 1),
      frame(TUNNEL.delivered, 1),
      frame(TUNNEL.broken, 2),
    ])],
    async run(input) {
      const stream = Object.assign(new ResumableStream(true), { read: sender(input, 7).read });
      const tunnel = new Tunnel(stream);
      const { spareBytes } = tunnel;
      let open = 0;
      await tunnel.run((number) => {
        const [near, far] = socketPair();
        open++;
        new CarriedSocket(tunnel, number, near, () => 0, () => {
          c.close(far);
          open--;
        });
      });
      stream.destroy();
      assert.deepEqual([open, tunnel.spareBytes], [0, spareBytes], "all sockets and credit come back");
    },
  },
};
