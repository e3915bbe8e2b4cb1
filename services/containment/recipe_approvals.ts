import { createHash } from "node:crypto";
import {
  canWrite,
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  Qt,
  type RequestContext,
  then,
  type U64,
} from "../../9p/mod.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import type { Namespace } from "../../namespace/mod.ts";
import { outputName, RECIPE_HEAD_BYTES } from "../../servers/computed/mod.ts";
import { asFound, asMounted, type OwnFile, type OwnFiles } from "./own_files.ts";
import type { Location, Places } from "./places.ts";

type Server = FileServer<object, unknown>;

const REMEMBERED_MAX = 4096;

/**
 * A recipe in a `Place` reads only that place. Otherwise its output would show private files among the shared ones, and a `cp` or
 * `git add` there would hand them over. In a place that this node stores, a text that is approved at its path may read anything.
 */
export class RecipeApprovals {
  /** The texts without approval that clients have read, and where. A copy of one at another path is no approval. */
  readonly #unapproved = new Map<string, Set<string>>();
  /** The files that clients have just made. Editors save by renaming one. */
  readonly #created = new Set<U64>();
  /** The handles of recipes that are open for writing, and whether they were written to. */
  readonly #saving = new Map<unknown, boolean>();
  readonly #stored: Server;

  constructor(readonly places: Places, readonly own: OwnFiles, readonly namespace: Namespace) {
    this.#stored = namespace.server as Server;
  }

  /** Throws EPERM unless the recipe, whose text has the SHA-256 `digest`, may read the stored file or folder `input`. */
  check(recipe: object, digest: string, input: object, paths: () => { recipe: string; input: string }): void {
    const place = this.places.of(recipe);
    if (!place || place.contains(input) || this.#isApproved(recipe, digest)) return;
    const named = paths();
    throw new NineError(
      "EPERM",
      place.isForeign
        ? `${named.recipe} is on another machine, so it cannot read ${named.input} here. ` +
          "Let that machine compute it, with lux9 mesh allow --compute there, or write a recipe on this one"
        : `${named.recipe} is in ${place.name}, so it reads ${named.input} only after approval on this node. ` +
          "Read the recipe, and save it here to approve it: in a mount, or with lux9 get and lux9 put",
    );
  }

  /** Approves the present text at a path. With `isFirstOnly`, only if no text was approved or saved there before. */
  async approve(path: string, isFirstOnly: boolean, call: RequestContext): Promise<void> {
    const recipe = await this.namespace.walkPath(path, call);
    const at = this.#localLocation(recipe);
    if (!at || isFirstOnly && this.own.get(at)) return;
    const text = await this.#digestOf(recipe, call);
    if (text !== undefined) this.own.set(at, { kind: "recipe", text });
  }

  /** Wraps the tree that clients see, to notice their saves and renames. `isStored` is false for computed files. */
  watch(server: Server, isStored: (node: object) => boolean): Server {
    const isRecipe = (node: object) =>
      outputName(server.name(node)) !== undefined && isStored(node) &&
      (server.qid(node).type & (Qt.DIR | Qt.SYMLINK)) === 0;
    const saving = this.#saving;
    return {
      ...server,
      open: (node, flags, call) => {
        const opening = server.open!(node, flags, call);
        if (call.user.exports || !isRecipe(node)) return opening;
        return then(opening, async (handle) => {
          if (canWrite(flags)) saving.set(handle, false);
          if ((flags & O.ACCMODE) !== O.WRONLY) await this.#noteRead(node, call);
          return handle;
        });
      },
      create: (dir, name, what, flags, call) => {
        const creating = server.create!(dir, name, what, flags, call);
        if (call.user.exports) return creating;
        return then(creating, (made) => {
          evictOldest(this.#created.add(server.qid(made.node).path), REMEMBERED_MAX);
          if (!isRecipe(made.node)) return made;
          saving.set(made.handle, what.whole !== undefined);
          return what.whole ? this.#noteSave(made.node, call).then(() => made) : made;
        });
      },
      // The kernel reports a close only after the program has gone on, so each write counts as a save.
      write: (node, handle, offset, data, call) => {
        const writing = server.write!(node, handle, offset, data, call);
        if (saving.size === 0 || !saving.has(handle)) return writing;
        saving.set(handle, true);
        return then(writing, (count) => this.#noteSave(node, call).then(() => count));
      },
      close: (node, handle, call) => {
        const isWritten = saving.size > 0 && saving.get(handle);
        if (isWritten !== undefined) saving.delete(handle);
        const closing = server.close!(node, handle, call);
        return isWritten ? then(closing, () => this.#noteSave(node, call)) : closing;
      },
      rename: (node, dir, name, noReplace, call) => {
        const { type, path } = server.qid(node);
        const rename = () => server.rename!(node, dir, name, noReplace, call);
        if (call.user.exports || !isStored(node)) return rename();
        if (type & (Qt.DIR | Qt.SYMLINK) || isRecipe(node)) return this.#move(node, rename);
        if (outputName(name) === undefined || !this.#created.delete(path)) return rename();
        return then(rename(), () => this.#noteSave(node, call));
      },
    };
  }

  /** A rename on this node takes the records of links and recipes along. */
  #move(node: object, rename: () => MaybePromise<void>): MaybePromise<void> {
    const from = this.places.locationOf(node);
    const isDirectory = (this.#stored.qid(node).type & Qt.DIR) !== 0;
    return then(rename(), () => {
      if (!from) return;
      const to = this.places.locationOf(node)!;
      this.own.move(from, to, isDirectory);
      this.own.move(asFound(from), asFound(to), isDirectory);
      this.own.move(asMounted(from, "kept"), asMounted(to, "kept"), isDirectory);
      this.own.move(asMounted(from, "recent"), asMounted(to, "recent"), isDirectory);
    });
  }

  #isApproved(recipe: object, digest: string): boolean {
    const at = this.#localLocation(recipe);
    if (!at) return false;
    const record = this.own.get(at);
    if (record?.kind === "recipe" && record.text === digest) return true;
    // A save in a synced folder or under an earlier release has left no record.
    const isRecorded = (as: OwnFile["kind"]) =>
      this.own.some(at.store, ({ kind, text }) => kind === as && text === digest);
    const authorship = this.places.of(recipe)?.authorship();
    if (authorship === undefined || isRecorded("copy")) return false;
    if (isRecorded("recipe")) return true;
    // The answer must outlast the history that it comes from.
    if (!record && !at.isPast) {
      this.own.set(at, { kind: authorship === "own" ? "recipe" : "copy", text: digest });
    }
    return authorship === "own";
  }

  async #noteRead(recipe: object, call: RequestContext): Promise<void> {
    if (!this.places.of(recipe)) return;
    const digest = await this.#digestOf(recipe, call);
    if (digest === undefined || this.#isApproved(recipe, digest)) return;
    const paths = this.#unapproved.getOrInsertComputed(digest, () => new Set());
    evictOldest(paths.add(keyOf(this.places.locationOf(recipe)!)), REMEMBERED_MAX);
    evictOldest(this.#unapproved, REMEMBERED_MAX);
  }

  /** Also outside any place, since the folder may be shared or exported later. */
  async #noteSave(recipe: object, call: RequestContext): Promise<void> {
    const at = this.#localLocation(recipe);
    const text = at && await this.#digestOf(recipe, call);
    if (!at || text === undefined) return;
    const before = this.own.get(at);
    if (before?.kind === "recipe" && before.text === text) return;
    const isCopy = this.#unapproved.get(text)?.has(keyOf(at)) === false;
    if (!isCopy) this.#unapproved.get(text)?.delete(keyOf(at));
    if (this.#unapproved.get(text)?.size === 0) this.#unapproved.delete(text);
    this.own.set(at, { kind: isCopy ? "copy" : "recipe", text });
  }

  /** Undefined on another machine, where no recipe is approved. */
  #localLocation(recipe: object): Location | undefined {
    return this.places.of(recipe)?.isForeign ? undefined : this.places.locationOf(recipe);
  }

  /** Undefined if the file cannot be read or is too long for a recipe. Either leaves it without approval. */
  async #digestOf(recipe: object, call: RequestContext): Promise<string | undefined> {
    const server = this.#stored;
    // A file without a version is a control file or a stream, and a read could consume it.
    if (server.qid(recipe).version === 0) return undefined;
    const hash = createHash("sha256");
    const buffer = new Uint8Array(RECIPE_HEAD_BYTES);
    try {
      const handle = await server.open!(recipe, O.RDONLY, call);
      try {
        for (let offset = 0; offset <= RECIPE_HEAD_BYTES;) {
          const read = await server.read!(recipe, handle, offset, buffer, call);
          const bytes = typeof read === "number" ? buffer.subarray(0, read) : read;
          if (bytes.length === 0) return hash.digest("hex");
          hash.update(bytes);
          offset += bytes.length;
        }
      } finally {
        await server.close!(recipe, handle, call);
      }
    } catch { /* The client's own request has succeeded, and must not fail for this. */ }
    return undefined;
  }
}

/** A restore copies from a snapshot, and so approves nothing. */
function keyOf({ store, path, isPast = false }: Location): string {
  return `${store}\n${path}\n${isPast}`;
}
