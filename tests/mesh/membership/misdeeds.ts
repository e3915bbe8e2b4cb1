/** Modifies Lux9 in the isolate that imports this, in the way that LUX9_MISDEED names. */
import { randomBytes } from "node:crypto";
import { copyKey, HASH_BYTES, hashOf } from "../../../state/record/mod.ts";
import { IndexWriter, Journal } from "../../../state/store/mod.ts";
import { Serving } from "../../../state/sync/chunks/serving.ts";
import { authorOf } from "../../../state/tree/mod.ts";

const AUTHORS = 3000;

const MISDEEDS = {
  "claims the year 3000"() {
    const { now } = Date;
    const aheadMs = Date.UTC(3000, 5) - now();
    Date.now = () => now() + aheadMs;
  },

  "gives wrong chunks"() {
    const { next } = Serving.prototype;
    Serving.prototype.next = function () {
      const message = next.call(this);
      const chunks = message?.chunks.map(({ id, bytes }) => ({ id, bytes: bytes?.with(0, bytes[0] ^ 1) }));
      return chunks && { kind: "chunks", chunks };
    };
  },

  /** Only the volume's Worker stops: the node goes on answering pings. */
  "stops in mid-transfer"() {
    const { next } = Serving.prototype;
    let sent = 0;
    Serving.prototype.next = function () {
      const message = next.call(this);
      if (message && ++sent > 3) {
        console.log("stopped");
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      }
      return message;
    };
  },

  "makes thousands of authors"() {
    const { meta } = IndexWriter.prototype;
    const { append } = Journal.prototype;
    let secret: Uint8Array;
    IndexWriter.prototype.meta = function (name) {
      secret = meta.call(this, "secret") as Uint8Array;
      return meta.call(this, name);
    };
    Journal.prototype.append = function (seq, sec, ...rest) {
      Journal.prototype.append = append;
      const entries: ReturnType<typeof append> = Reflect.apply(append, this, [seq, sec, ...rest]);
      const key = copyKey(secret);
      const records = Array.from({ length: AUTHORS }, () => {
        const record = {
          author: authorOf(randomBytes(8)),
          key: key.publicKey,
          number: 1,
          time: sec,
          previous: new Uint8Array(HASH_BYTES),
          changes: new Map(),
          vouches: [],
          seen: [],
        };
        const hash = hashOf(record);
        this.authors.wrote({ record, hash }, key.publicKey);
        return { record, hash, signature: key.sign(hash) };
      });
      return [...entries, ...this.receive(seq, sec, records)];
    };
  },
};

export type Misdeed = keyof typeof MISDEEDS;

MISDEEDS[Deno.env.get("LUX9_MISDEED") as Misdeed]();
