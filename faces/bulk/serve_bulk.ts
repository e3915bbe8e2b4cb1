import { phraseOf, type Reader, Writer } from "../../9p/client_only.ts";
import type { Call, Duplex, FileServer } from "../../9p/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { Bulk, BulkEntry, Listed } from "./bulk.ts";
import { serverBulk } from "./server_bulk.ts";
import {
  beginMessage,
  checkRead,
  FRAME_BYTES,
  frameReader,
  GREETING,
  Kind,
  readExpected,
  readFields,
  readWanted,
  takeFrame,
  writeEntry,
} from "./wire.ts";

const REASON_CHARS_MAX = 1024;
/** Requests that are begun together. Their answers may each have the contents of a file. */
const WINDOW = 16;

type Result = void | boolean | BulkEntry | readonly Listed[];

/** Answers the requests that come on `stream` until it ends. Throws EPROTO for a malformed one. */
export async function serveBulk(
  stream: Duplex,
  server: FileServer<object>,
  root: object,
  call: Call,
): Promise<void> {
  await using bulk = serverBulk(server, root, call);
  const answers = new Answers(bulk, call);
  const attr = server.getattr(root, undefined, call);
  await attr;
  await stream.write(new TextEncoder().encode(GREETING + (attr instanceof Promise ? "\0" : "\x01")));
  const frames = frameReader();
  const piece = new Uint8Array(FRAME_BYTES);
  for (let count; (count = await stream.read(piece)) !== null;) {
    for (const from of frames.add(piece.subarray(0, count))) {
      while (from.left > 0) {
        call.signal.throwIfAborted();
        await answers.toSome(from);
        const { out } = answers;
        if (out.length >= FRAME_BYTES || from.left === 0) await stream.write(takeFrame(out));
      }
    }
  }
}

class Answers {
  readonly out = new Writer();
  #pages: AsyncIterator<readonly Listed[]> | undefined;

  constructor(readonly bulk: Bulk, readonly call: Call) {}

  /** Answers the next requests. Only small answers are gathered, so that a frame stays within its limit. */
  async toSome(from: Reader): Promise<void> {
    const begun: Promise<Result | NineError>[] = [];
    for (let isLarge = false; !isLarge && begun.length < WINDOW && from.left > 0;) {
      const kind = from.u8();
      const act = this.#read(kind, from.string(), from);
      checkRead(from);
      begun.push(act().catch((thrown) => this.#failure(thrown)));
      isLarge = kind === Kind.get || kind === Kind.next;
    }
    for (const result of begun) {
      beginMessage(this.out);
      this.#write(await result);
    }
  }

  #read(kind: number, path: string, from: Reader): () => Promise<Result> {
    const { bulk } = this;
    switch (kind) {
      case Kind.put:
      case Kind.change: {
        const [expected, fields] = [readExpected(from), readFields(from)];
        if (kind === Kind.change) return () => bulk.change(path, fields, expected);
        return () => bulk.put(path, { ...fields, mode: fields.mode ?? 0 }, expected);
      }
      case Kind.get: {
        const wanted = readWanted(from);
        return () => bulk.get(path, wanted);
      }
      case Kind.rename: {
        const [target, expected] = [from.string(), readExpected(from)];
        return () => bulk.rename(path, target, expected);
      }
      case Kind.remove: {
        const expected = readExpected(from);
        return () => bulk.remove(path, expected);
      }
      case Kind.removeTree:
        return () => bulk.removeTree(path);
      case Kind.list:
        this.#pages = bulk.list(path, readWanted(from))[Symbol.asyncIterator]();
        return () => Promise.resolve();
      case Kind.next:
        return async () => (await this.#pages?.next())?.value ?? [];
      case Kind.sync:
        return () => bulk.sync();
      default:
        throw new NineError("EPROTO", `A request of the unknown kind ${kind} in a bulk stream`);
    }
  }

  /** A reason may name files and rules that other users may not see. */
  #failure(thrown: unknown): NineError {
    const errno = errnoOf(thrown);
    const isOwner = this.call.user.standing === "owner";
    return new NineError(errno, isOwner ? reasonOf(thrown).slice(0, REASON_CHARS_MAX) : phraseOf(errno));
  }

  #write(result: Result | NineError): void {
    const { out } = this;
    if (result instanceof NineError) {
      out.u32(result.errno);
      return out.string(result.message);
    }
    out.u32(0);
    if (typeof result === "boolean") return out.u8(Number(result));
    if (!result) return;
    if ("path" in result) return writeEntry(out, result);
    out.u32(result.length);
    for (const listed of result) {
      out.string(listed.path);
      this.#write(listed.failure ? this.#failure(listed.failure) : listed);
    }
  }
}
