import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { namesOf } from "../client/path.ts";
import { STORED_PATH_MIN } from "../looks_computed.ts";
import { O } from "../qid.ts";
import type { FileServer, RequestContext } from "../server/file_server.ts";
import { linesOf } from "./lines_of.ts";
import { parseWatchReport, WATCH_PATH, type WatchReport } from "./messages.ts";

/** The requests in one write, in UTF-16 units. With one more of the longest, they fit into 64 KiB. */
const BATCH_LENGTH = 8192;
const REFUSALS: readonly number[] = [Errno.ENOENT, Errno.ENOTDIR, Errno.EACCES, Errno.EPERM, Errno.EROFS];

/** Whether asking again at once would fail in the same way. */
export function isRefusal(thrown: unknown): boolean {
  return REFUSALS.includes(errnoOf(thrown));
}

/** Watches directories of a node. Its `WATCH_PATH` is open only while there are any, and every failure is reported as `ended`. */
export class WatchClient {
  readonly #ids = new Set<number>();
  /** The requests that are not sent yet. */
  readonly #unsent = new Map<number, string | undefined>();
  #connection: AbortController | undefined;
  #wake = () => {};

  /** The next reports are read when `onReports` has returned. */
  constructor(
    readonly server: FileServer<object>,
    readonly user: RequestContext["user"],
    readonly onReports: (reports: WatchReport[]) => void | Promise<void>,
  ) {}

  watch(id: number, path: string): void {
    this.#ids.add(id);
    this.#unsent.set(id, path);
    this.#wake();
    if (!this.#connection) this.#run(this.#connection = new AbortController());
  }

  unwatch(id: number): void {
    if (!this.#ids.delete(id)) return;
    this.#unsent.set(id, undefined);
    if (this.#ids.size === 0) this.close();
    this.#wake();
  }

  /** Ends all watches. */
  close(): void {
    this.#ids.clear();
    this.#unsent.clear();
    this.#connection?.abort();
    this.#connection = undefined;
    this.#wake();
  }

  async #run({ signal }: AbortController): Promise<void> {
    const isRefused = await this.#exchange({ user: this.user, signal }).then(() => false, isRefusal);
    if (signal.aborted) return;
    const ended = [...this.#ids].map((id): WatchReport => ({ id, kind: "ended", isRefused }));
    this.close();
    await this.onReports(ended);
  }

  async #exchange(call: RequestContext): Promise<void> {
    const { server } = this;
    let node = await server.attach("", call);
    for (const name of namesOf(WATCH_PATH)) node = await server.walk(node, name, call);
    // A part of a node's tree may have a user's file of that name.
    const { path, version } = server.qid(node);
    if (version !== 0 || path >= STORED_PATH_MIN) {
      throw new NineError("ENOENT", `This ${WATCH_PATH} is not a node's`);
    }
    server.hold?.(node);
    try {
      const handle = await server.open!(node, O.RDWR, call);
      try {
        await Promise.race([this.#send(node, handle, call), this.#receive(node, handle, call)]);
      } finally {
        // The close must be sent although the call has ended, and need not be awaited.
        const closing = { user: call.user, signal: new AbortController().signal };
        Promise.allSettled([Promise.try(() => server.close?.(node, handle, closing))]);
      }
    } finally {
      server.drop?.(node);
    }
  }

  async #send(node: object, handle: unknown, call: RequestContext): Promise<void> {
    while (!call.signal.aborted) {
      let lines = "";
      for (const [id, path] of this.#unsent) {
        if (lines.length > BATCH_LENGTH) break;
        lines += `${JSON.stringify({ id, path })}\n`;
        this.#unsent.delete(id);
      }
      if (lines === "") await new Promise<void>((wake) => this.#wake = wake);
      else await this.server.write!(node, handle, 0, new TextEncoder().encode(lines), call);
    }
  }

  async #receive(node: object, handle: unknown, call: RequestContext): Promise<void> {
    for await (const lines of linesOf(this.server, node, handle, call)) {
      if (call.signal.aborted) return;
      const reports = lines.map(parseWatchReport).filter(({ id }) => this.#ids.has(id));
      for (const { id, kind } of reports) if (kind === "ended") this.unwatch(id);
      await this.onReports(reports);
    }
  }
}
