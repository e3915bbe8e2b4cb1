import { statSync } from "node:fs";
import { z } from "zod";
import {
  type Attr,
  Errno,
  errnoOf,
  type FileServer,
  namesOf,
  NineError,
  pathOf,
  type RequestContext,
} from "../../9p/mod.ts";
import { type Hits, HITS_MAX, type Query, WORDS_LENGTH_MAX } from "../../faces/client/search/mod.ts";
import { infoOf } from "../../faces/client/files/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import type { Namespace, Owner } from "../../namespace/mod.ts";
import { isWithin } from "../../os/mod.ts";
import { ctl } from "../../servers/ctl/mod.ts";
import { ChangeNotes } from "./change_notes.ts";
import { IndexWorker } from "./index_worker.ts";
import { isStored, namesToStored, stampOf } from "./mount_points.ts";
import type { Cursor, Row } from "./search_index.ts";
import { parseTerms, type Term } from "./terms.ts";
import { isUnscopedOwner } from "../../node/users/mod.ts";

export interface SearchOptions {
  readonly namespace: Namespace;
  readonly owned: Owner;
  /** Where the index is kept. */
  readonly folder: string;
  /** The owner's socket of the node. */
  readonly socket: string;
  /** Time without a search, in milliseconds, before the Worker exits. */
  readonly restMs?: number;
  readonly onRested?: () => void;
}

/** Changes collect for this long before the Worker gets them. A search sends them at once. */
const GATHER_MS = 5000;
const REST_MS = 15 * 60_000;
const SEARCH_MS_MAX = 10_000;
const ABSENT_CHECKED_MAX = 100;
/** Of one user. */
const SEARCHES_MAX = 16;

const QuerySchema = z.strictObject({
  words: z.string().max(WORDS_LENGTH_MAX),
  path: z.string().max(4096).startsWith("/").default("/").transform((path) => pathOf(namesOf(path))),
  limit: z.int().min(1).max(HITS_MAX).default(20),
});

interface Readable {
  readonly found: { readonly row: Row; readonly attr: Attr }[];
  /** Some candidates had changed since they were indexed. */
  readonly isStale: boolean;
  readonly isLate: boolean;
}

/** The main isolate's side of search. Before the first search it has no Worker, no index and no listener. */
export class Search {
  readonly #worker: IndexWorker;
  #notes: ChangeNotes | undefined;
  #gathering: ReturnType<typeof setTimeout> | undefined;
  #resting: ReturnType<typeof setTimeout> | undefined;
  readonly #underWay = new Map<string, number>();
  #lastError: string | undefined;

  constructor(readonly options: SearchOptions) {
    this.#worker = new IndexWorker({
      ...options,
      onReady: (hasRested) => {
        if (!hasRested) this.#notes?.mark("/", true);
        this.#notes?.watchFolders(true);
        this.#send();
      },
      onExit: () => {
        this.#notes?.watchFolders(false);
        options.onRested?.();
      },
    });
  }

  /** Why the index is not updated. */
  get lastError(): string | undefined {
    return this.#lastError;
  }

  /** The files of `/search`. Tokens reach them whatever their scopes are. */
  files(): FileServer<object> {
    const json = async (call: RequestContext) => `${JSON.stringify(await this.#status(call), null, 2)}\n`;
    const text = async (call: RequestContext) =>
      Object.entries(await this.#status(call)).map((pair) => `${pair.join(" ")}\n`).join("");
    return ctl({
      query: {
        mode: 0o666,
        lineBytesMax: 32 * 1024,
        answer: async (line, call) => `${JSON.stringify(await this.search(queryOf(line), call))}\n`,
      },
      ctl: { mode: 0o600, text: () => "", command: (line, call) => this.#command(line, call) },
      status: { mode: 0o400, text },
      "status.json": { mode: 0o400, text: json },
    }, this.options.owned) as FileServer<object>;
  }

  async search(query: Required<Query>, call: RequestContext): Promise<Hits> {
    const { name } = call.user;
    const count = this.#underWay.get(name) ?? 0;
    if (count >= SEARCHES_MAX) {
      throw new NineError("EAGAIN", `${name} has ${count} searches under way: wait for some`);
    }
    this.#underWay.set(name, count + 1);
    try {
      // The Worker's successor starts with a new index if this one was damaged.
      return await this.#search(query, call).catch((thrown) =>
        errnoOf(thrown) === Errno.EAGAIN ? this.#search(query, call) : Promise.reject(thrown)
      );
    } finally {
      if (this.#underWay.get(name) === 1) this.#underWay.delete(name);
      else this.#underWay.set(name, this.#underWay.get(name)! - 1);
    }
  }

  async stop(): Promise<void> {
    this.#stopFollowing();
    await this.#worker.close();
  }

  async #search({ words, path, limit }: Required<Query>, call: RequestContext): Promise<Hits> {
    const terms = parseTerms(words);
    await this.#checkFolder(path, call);
    this.#follow();
    for (let round = 1;; round++) {
      this.#send();
      const { complete, trouble } = await this.#worker.call("settle");
      this.#lastError = trouble;
      const { found, isStale, isLate } = await this.#readable(terms, path, limit + 1, call);
      if (isStale && complete && !isLate && round === 1) continue;
      const shown = found.slice(0, limit);
      const excerpts = await this.#worker.call("excerpts", terms, shown.map(({ row }) => row.id));
      const hits = shown.map(({ row, attr }, i) => {
        const { path, name, type, size, modified } = infoOf(row.path, attr);
        return { path, name, type, size, modified, ...excerpts[i] };
      });
      const late = isLate ? "The search took too long: give more words, or a smaller folder" : undefined;
      const [absent, cut] = await Promise.all([
        this.#count("absent", path, call),
        this.#count("cut", path, call),
      ]);
      return {
        hits,
        more: found.length > limit,
        ...absent > 0 && { absent },
        ...cut > 0 && { cut },
        complete: complete && !isLate,
        trouble: trouble ?? late,
      };
    }
  }

  /** Other users learn only of files that they may read. */
  async #count(which: "absent" | "cut", top: string, call: RequestContext): Promise<number> {
    const { count, rows } = await this.#worker.call(which, foldersFor(top, call), ABSENT_CHECKED_MAX);
    if (count === 0 || isUnscopedOwner(call.user)) return count;
    const check = this.options.namespace.readCheck(top, call);
    let readable = 0;
    for (const { path } of rows) if (typeof await check.attr(path) !== "string") readable++;
    return readable;
  }

  async #checkFolder(path: string, call: RequestContext): Promise<void> {
    const { namespace } = this.options;
    const places = namespace.places();
    if (isStored(places, path) || namesToStored(places, path).length > 0 || path === "/") {
      if (await namespace.readCheck(path, call).isFolder()) return;
      throw new NineError("ENOTDIR", `${path} is not a folder`);
    }
    throw new NineError(
      "ENOENT",
      `${path} is not in a volume or a served folder, and only those are indexed`,
    );
  }

  /** The first candidates that the user may read. */
  async #readable(
    terms: readonly Term[],
    top: string,
    count: number,
    call: RequestContext,
  ): Promise<Readable> {
    const folders = foldersFor(top, call);
    const check = this.options.namespace.readCheck(top, call);
    const endMs = performance.now() + SEARCH_MS_MAX;
    const slice = new Slice();
    /** By qid.path, so that a file with several paths comes once. */
    const found = new Map<unknown, Readable["found"][number]>();
    let isStale = false;
    let isLate = false;
    let cursor: Cursor | undefined;
    do {
      const { rows, next } = await this.#worker.call("candidates", terms, folders, cursor);
      for (const row of rows) {
        if (found.size === count || (isLate = performance.now() > endMs)) break;
        await slice.yieldIfDue();
        call.signal.throwIfAborted();
        const attr = await check.attr(row.path);
        if (attr === "refused") continue;
        if (attr === "gone" || stampOf(attr) !== row.stamp) {
          isStale = true;
          this.#notes?.mark(row.path, false);
          // The indexed text may come from a file which had other permissions. The owner could read that one too.
          if (attr === "gone" || !isUnscopedOwner(call.user)) continue;
        }
        found.getOrInsert(attr.qid.path, { row, attr });
      }
      cursor = next;
    } while (cursor && found.size < count && !isLate);
    return { found: [...found.values()], isStale, isLate };
  }

  #follow(): void {
    if (!this.#notes) {
      this.#notes = new ChangeNotes(this.options.namespace, () => {
        if (this.#worker.isReady) this.#gathering ??= setTimeout(() => this.#send(), GATHER_MS);
      });
      this.#worker.child.list("search");
    }
    clearTimeout(this.#resting);
    this.#resting = setTimeout(() => this.#restIfIdle(), this.options.restMs ?? REST_MS);
  }

  #stopFollowing(): void {
    clearTimeout(this.#gathering);
    clearTimeout(this.#resting);
    this.#notes?.[Symbol.dispose]();
    this.#notes =
      this.#gathering =
      this.#resting =
      this.#lastError =
        undefined;
    this.#worker.child.unlist();
  }

  /** A Worker that dies loses the changes, and its successor compares the whole tree. */
  #send(): void {
    clearTimeout(this.#gathering);
    this.#gathering = undefined;
    if (this.#worker.isReady && this.#notes) this.#worker.call("take", this.#notes.take()).catch(() => {});
  }

  async #restIfIdle(): Promise<void> {
    const timer = this.#resting;
    const status = this.#worker.isReady
      ? await this.#worker.call("status").catch(() => undefined)
      : undefined;
    if (this.#resting !== timer) return;
    if (status?.complete && this.#underWay.size === 0) this.#worker.rest();
    this.#lastError = status?.trouble;
    if (this.#worker.child.state.phase.name === "resting") return;
    this.#resting = setTimeout(() => this.#restIfIdle(), this.options.restMs ?? 60_000);
  }

  async #command(line: string, call: RequestContext): Promise<void> {
    refuseScopes(call);
    if (line.trim() !== "forget") throw new NineError("EINVAL", "/search/ctl takes only: forget");
    await this.forget();
  }

  /** Deletes the index. The next search builds it anew. */
  async forget(): Promise<void> {
    this.#stopFollowing();
    await this.#worker.forget();
  }

  async #status(call: RequestContext): Promise<Record<string, unknown>> {
    refuseScopes(call);
    const sizes = ["index.db", "index.db-wal"].map((name) =>
      statSync(`${this.options.folder}/${name}`, { throwIfNoEntry: false })?.size ?? 0
    );
    const bytes = sizes[0] + sizes[1];
    if (!this.#worker.isReady) return { state: bytes === 0 ? "unused" : "resting", bytes };
    const { complete, trouble, ...counts } = await this.#worker.call("status");
    return {
      state: trouble ? "stopped" : complete ? "ready" : "indexing",
      bytes,
      ...counts,
      ...trouble && { trouble },
    };
  }
}

/** The folders at or below `top` in which a token's scopes may have files. */
function foldersFor(top: string, call: RequestContext): string[] {
  const { scopes } = call.user;
  return scopes?.flatMap(({ path }) =>
    isWithin(top, path) ? [top] : isWithin(path, top) ? [path.slice(0, path.lastIndexOf("/")) || "/"] : []
  ) ?? [top];
}

function refuseScopes({ user }: RequestContext): void {
  if (user.scopes) throw new NineError("EACCES", "A token with scopes can only search");
}

/** A line is a query as JSON, or else plain words. */
function queryOf(line: string): Required<Query> {
  let wanted: unknown;
  try {
    wanted = line.startsWith("{") ? JSON.parse(line) : { words: line };
  } catch {
    throw new NineError(
      "EINVAL",
      'Write words, or JSON such as {"words": "rent", "path": "/data", "limit": 20}',
    );
  }
  const { data, error } = QuerySchema.safeParse(wanted);
  if (data) return data;
  throw new NineError("EINVAL", `${error.issues[0].path.join(".")}: ${error.issues[0].message}`);
}
