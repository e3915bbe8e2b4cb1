import {
  type Attr,
  type Entry,
  Errno,
  errnoOf,
  type FileServer,
  type MaybePromise,
  type Qid,
  type RequestContext,
  SplicedListing,
  then,
  type U64,
} from "../../9p/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import { racyMs } from "../../lib/time/racy_times.ts";
import { modeType } from "./computed.ts";
import { outputName } from "./recipe_name.ts";
import { recover } from "../../lib/async/maybe_promise.ts";

type Server = FileServer<object, unknown>;

/** How far a directory is looked through for recipes before its listing begins, names. */
const SCANNED_MAX = 20_000;
const SCANNED_AT_ONCE = 500;
/** Directories whose recipes are remembered. */
const KNOWN_MAX = 1000;

export interface ListedOutputs<N extends object> {
  /** Whether the node is a recipe whose output is there. */
  makes(node: object, call: RequestContext): MaybePromise<boolean>;
  output(recipe: object, call: RequestContext): MaybePromise<N>;
  qid(output: N): Qid;
  isUnion(dir: object): boolean;
  /** A stored file has the name of an output. */
  onHidden(dir: object, name: string): void;
}

interface Known {
  readonly stamp: string;
  readonly recipes: readonly string[];
}

/** Names of recipes by directory, as of its last change. */
const known = new Map<object, Known>();

/** The entries read while scanning for recipes, which the listing reuses. */
interface Scanned {
  readonly stamp: string;
  readonly entries: readonly Entry[];
}

/** The most recent scans. */
const scans = new Map<object, Scanned>();
const SCANS_MAX = 4;

/**
 * An open directory. What recipes make is listed before what is stored: a program that removes or copies one name after
 * the other then finds the output while its recipe is still there, and has written the output's copy before the recipe's
 * copy could make one.
 */
export class OutputListing<N extends object = object> {
  /** With the outputs, found when the listing starts; undefined where there are none. */
  #spliced: SplicedListing | undefined;

  constructor(
    readonly server: Server,
    readonly dir: object,
    readonly inner: unknown,
    readonly listed: ListedOutputs<N>,
  ) {}

  list(cookie: U64, max: number, withAttr: boolean, call: RequestContext): MaybePromise<Entry[]> {
    if (cookie !== 0) {
      return this.#spliced ? this.#spliced.list(cookie, max) : this.#inner(cookie, max, withAttr, call);
    }
    scans.delete(this);
    return then(this.#recipes(call), (recipes) => {
      this.#spliced = undefined;
      if (recipes.length === 0) return this.#inner(0, max, withAttr, call);
      return this.#entries(recipes, call).then((entries) => {
        if (entries.length === 0) return this.#inner(0, max, withAttr, call);
        this.#spliced = new SplicedListing(entries, (from, max) => this.#inner(from, max, withAttr, call));
        return this.#spliced.list(0, max);
      });
    });
  }

  #inner(cookie: U64, max: number, withAttr: boolean, call: RequestContext): MaybePromise<Entry[]> {
    const ask = () => {
      scans.delete(this);
      return this.server.list?.(this.dir, this.inner, cookie, max, withAttr, call) ?? [];
    };
    const scan = scans.get(this);
    if (!scan || withAttr) return ask();
    const { entries, stamp } = scan;
    if (cookie === 0) return entries.slice(0, Math.max(1, max));
    const at = entries.findIndex((entry) => entry.cookie === cookie) + 1;
    if (at === 0 || at === entries.length) return ask();
    return then(
      this.server.getattr(this.dir, this.inner, call),
      (attr) => stampOf(attr) === stamp ? entries.slice(at, at + Math.max(1, max)) : ask(),
    );
  }

  /**
   * Names that look like recipes, cached while the directory is unchanged. A union is always scanned: its
   * attributes cover only one member.
   */
  #recipes(call: RequestContext): MaybePromise<readonly string[]> {
    if (this.listed.isUnion(this.dir)) return this.#scan(call);
    return then(this.server.getattr(this.dir, this.inner, call), (attr) => {
      const stamp = stampOf(attr);
      const before = known.get(this.dir);
      if (before && before.stamp === stamp) return before.recipes;
      // Decided before the scan, during which the directory may change.
      const isCacheable = attr.qid.version !== 0 && racyMs(attr) === 0;
      const entries: Entry[] = [];
      return then(this.#scan(call, entries), (recipes) => {
        if (entries.length > 0 && attr.qid.version !== 0) scans.set(this, { stamp, entries });
        if (scans.size > SCANS_MAX) scans.delete(scans.keys().next().value!);
        known.delete(this.dir);
        if (isCacheable) known.set(this.dir, { stamp, recipes });
        if (known.size > KNOWN_MAX) known.delete(known.keys().next().value!);
        return recipes;
      });
    });
  }

  /** At once where that is quick. */
  #scan(call: RequestContext, scanned: Entry[] = []): MaybePromise<string[]> {
    const recipes: string[] = [];
    const slice = new Slice();
    const from = (cookie: U64): MaybePromise<string[]> =>
      then(this.#page(cookie, call), (entries) => {
        for (const { name } of entries) if (outputName(name) !== undefined) recipes.push(name);
        for (const entry of entries) scanned.push(entry);
        if (entries.length === 0 || scanned.length >= SCANNED_MAX) {
          return recipes;
        }
        const next = entries[entries.length - 1].cookie;
        const turn = slice.yieldIfDue();
        return turn ? turn.then(() => from(next)) : from(next);
      });
    return from(0);
  }

  /** A listing error is left for the client's own read. The entries before it still count. */
  #page(cookie: U64, call: RequestContext): MaybePromise<Entry[]> {
    const broken = (thrown: unknown): Entry[] => {
      if (errnoOf(thrown) === Errno.EINTR) throw thrown;
      return [];
    };
    return recover(() => this.#inner(cookie, SCANNED_AT_ONCE, false, call), broken);
  }

  /** The outputs that show: of those recipes that are stored files, and whose output no stored file hides. */
  async #entries(recipes: readonly string[], call: RequestContext): Promise<Entry[]> {
    const entries: Entry[] = [];
    const slice = new Slice();
    for (const recipeName of recipes) {
      const turn = slice.yieldIfDue();
      if (turn) await turn;
      const name = outputName(recipeName)!;
      if (await this.#walk(name, call)) {
        this.listed.onHidden(this.dir, name);
        continue;
      }
      const recipe = await this.#walk(recipeName, call);
      if (!recipe || !await this.listed.makes(recipe, call)) continue;
      const output = await ignoreErrno(
        ["ENOENT", "ESTALE"],
        Promise.try(() => this.listed.output(recipe, call)),
      );
      if (!output) continue;
      const qid = this.listed.qid(output);
      entries.push({ name, qid, cookie: entries.length + 1, mode: modeType(qid) });
    }
    return entries;
  }

  async #walk(name: string, call: RequestContext): Promise<object | undefined> {
    try {
      const found = this.server.walk(this.dir, name, call);
      return found instanceof Promise ? await found : found;
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.EINTR) throw thrown;
      return undefined;
    }
  }
}

function stampOf({ qid, mtimeSec, mtimeNsec, ctimeSec, ctimeNsec }: Attr): string {
  return `${qid.path}:${qid.version}:${mtimeSec}.${mtimeNsec}:${ctimeSec}.${ctimeNsec}`;
}
