import { phraseOf, type Reader, Writer } from "../../../9p/client_only.ts";
import type { Duplex, FileServer, RequestContext } from "../../../9p/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { Bulk, Listed } from "./bulk.ts";
import { serverBulk } from "./server_bulk.ts";
import {
  beginMessage,
  checkRead,
  FRAME_BYTES,
  frameReader,
  GREETING,
  Kind,
  readEntry,
  takeFrame,
  writeEntry,
} from "./wire.ts";

const REASON_CHARS_MAX = 1024;
/** Requests that are begun together, and so share the walk to their directory. */
const WINDOW = 64;

type Result = void | boolean | readonly Listed[];

/** Answers the requests that come on `stream` until it ends. Throws EPROTO for a malformed one. */
export async function serveBulk(
  stream: Duplex,
  server: FileServer<object>,
  root: object,
  call: RequestContext,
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

  constructor(readonly bulk: Bulk, readonly call: RequestContext) {}

  /** Answers the next requests. Only small answers are gathered, so that a frame stays within its limit. */
  async toSome(from: Reader): Promise<void> {
    const begun: Promise<Result | NineError>[] = [];
    for (let isLarge = false; !isLarge && begun.length < WINDOW && from.left > 0;) {
      const kind = from.u8();
      const act = this.#read(kind, from.string(), from);
      checkRead(from);
      begun.push(act().catch((thrown) => this.#failure(thrown)));
      isLarge = kind === Kind.next;
    }
    for (const result of begun) {
      beginMessage(this.out);
      this.#write(await result);
    }
  }

  #read(kind: number, path: string, from: Reader): () => Promise<Result> {
    const { bulk } = this;
    switch (kind) {
      case Kind.create:
      case Kind.change: {
        const entry = readEntry(from);
        return () => kind === Kind.create ? bulk.create(path, entry) : bulk.change(path, entry);
      }
      case Kind.removeTree:
        return () => bulk.removeTree(path);
      case Kind.list:
        this.#pages = bulk.list(path)[Symbol.asyncIterator]();
        return () => Promise.resolve();
      case Kind.next:
        return async () => (await this.#pages?.next())?.value ?? [];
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
    out.u32(result.length);
    for (const listed of result) {
      out.string(listed.path);
      this.#write(listed.failure && this.#failure(listed.failure));
      if (listed.failure) continue;
      out.u64(listed.size);
      writeEntry(out, listed);
    }
  }
}
