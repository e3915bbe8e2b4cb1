import {
  type Attr,
  Errno,
  errnoOf,
  type FileServer,
  type MaybePromise,
  O,
  type RequestContext,
  then,
} from "../../9p/mod.ts";
import { racyMs } from "../../lib/time/racy_times.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { recover } from "../../lib/async/maybe_promise.ts";

/** No recipe is longer. */
export const RECIPE_HEAD_BYTES = 32 * 1024;
/** How long a listing or a walk waits for contents that another node has to send, ms. */
const READ_MS_MAX = 500;
const KNOWN_MAX = 20_000;

const PREAMBLE = /^(?:\s|#[^\r\n]*|```\w*|%YAML[^\n]*|---)*/;
const FIRST_KEY = /^\{?\s*["']?([\w-]+)["']?[ \t]*:/;
const PIPE_KEY = /(?:^|[{,])[ \t]*["']?pipe["']?[ \t]*:/m;

/**
 * Whether the start of a `.fn` file is meant as a recipe: a YAML mapping that has `pipe`, or begins with `from`, `each` or `text`. Other
 * programs use the suffix too, TeX for one. A recipe with a mistake still counts, so that reading its output tells the mistake.
 */
export function looksLikeRecipe(head: Uint8Array): boolean {
  const text = new TextDecoder().decode(head).replace(PREAMBLE, "");
  const [, key] = FIRST_KEY.exec(text) ?? [];
  return key !== undefined && (key === "from" || key === "each" || key === "text" || PIPE_KEY.test(text));
}

/** Tells recipes from other `.fn` files. Each is read once for each of its versions. */
export class RecipeTexts {
  /** By qid.path, since a node lasts only while somebody refers to it. */
  readonly #known = new Map<Attr["qid"]["path"], { readonly stamp: string; readonly isRecipe: boolean }>();

  constructor(readonly server: FileServer<object, unknown>) {}

  /** A file that the caller cannot read now counts as a recipe: opening its output gives the reason. */
  isRecipe(node: object, call: RequestContext): MaybePromise<boolean> {
    const failed = (thrown: unknown) => errnoOf(thrown) !== Errno.ENOENT && errnoOf(thrown) !== Errno.ESTALE;
    return recover(() =>
      then(this.server.getattr(node, undefined, call), (attr) => {
        const known = this.#known.get(attr.qid.path);
        return known?.stamp === stampOf(attr)
          ? known.isRecipe
          : attr.size > 0 && this.#read(node, attr, call);
      }), failed);
  }

  async #read(node: object, attr: Attr, { user, session, signal }: RequestContext): Promise<boolean> {
    const { server } = this;
    const call = { user, session, signal: AbortSignal.any([signal, AbortSignal.timeout(READ_MS_MAX)]) };
    const head = new Uint8Array(Math.min(attr.size, RECIPE_HEAD_BYTES));
    const wasRacy = racyMs(attr) > 0;
    server.hold?.(node);
    using _held = { [Symbol.dispose]: () => server.drop?.(node) };
    const handle = await server.open?.(node, O.RDONLY, call);
    try {
      let length = 0;
      while (length < head.length) {
        const read = await server.read!(node, handle, length, head.subarray(length), call);
        if (typeof read !== "number") head.set(read, length);
        const count = typeof read === "number" ? read : read.length;
        if (count === 0) break;
        length += count;
      }
      const isRecipe = looksLikeRecipe(head.subarray(0, length));
      if (!wasRacy) this.#known.set(attr.qid.path, { stamp: stampOf(attr), isRecipe });
      evictOldest(this.#known, KNOWN_MAX);
      return isRecipe;
    } finally {
      await server.close?.(node, handle, call);
    }
  }
}

function stampOf({ qid, size, ctimeSec, ctimeNsec }: Attr): string {
  return `${qid.version}:${size}:${ctimeSec}.${ctimeNsec}`;
}
