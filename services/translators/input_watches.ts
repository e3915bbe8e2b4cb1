import { type RequestContext, type U64, WATCHED_XATTR } from "../../9p/mod.ts";
import type { Namespace } from "../../namespace/mod.ts";

/** Each costs a descriptor and an inotify watch. */
const FOLDERS_MAX = 500;

/** The tree of a node that has a mount. */
export interface Mounted {
  readonly namespace: Namespace;
  readonly call: RequestContext;
  /** Tells the node's owner that a limit was exceeded. */
  onLimit(text: string): void;
}

/**
 * Reports what other programs change in the host folders that have inputs. Such a change makes no event with a path,
 * only an invalidation, and only in a folder that somebody holds and has asked to watch.
 */
export class InputWatches implements Disposable {
  /** By path, with `/` at its end. */
  readonly #folders = new Map<string, DisposableStack>();
  readonly #paths = new Map<U64, string>();
  readonly #unlisten: () => void;
  #hasReportedLimit = false;

  constructor(
    readonly mounted: Mounted,
    onChange: (path: string) => void,
  ) {
    this.#unlisten = mounted.namespace.events.listenForCache(({ dir, name }) => {
      const folder = dir === undefined ? undefined : this.#paths.get(dir);
      if (folder === undefined || name === undefined) return;
      // A watched folder may have been replaced.
      if (this.#forget(`${folder}${name}/`)) this.add(`${folder}${name}/`);
      onChange(folder + name);
    });
  }

  /** Watches the folder of an input. */
  async add(input: string): Promise<void> {
    const folder = input.slice(0, input.lastIndexOf("/") + 1);
    if (this.#folders.has(folder) || /^\/(x|n)\//.test(folder)) return;
    if (this.#folders.size === FOLDERS_MAX) this.#forgetOldest();
    const kept = new DisposableStack();
    this.#folders.set(folder, kept);
    const { namespace, namespace: { server }, call } = this.mounted;
    try {
      using watch = new DisposableStack();
      const node = await namespace.walkPath(folder, call);
      server.hold?.(node);
      watch.defer(() => server.drop?.(node));
      // The value is empty where every change goes through the node.
      const value = await server.getxattr!(node, WATCHED_XATTR, call);
      if (value.length === 0) return;
      if (kept.disposed) return this.#folders.has(folder) ? undefined : this.#reportLimit();
      const { path } = server.qid(node);
      this.#paths.set(path, folder);
      watch.defer(() => this.#paths.delete(path));
      kept.use(watch.move());
    } catch { /* The folder is missing or computed, or its server cannot watch it. */ }
  }

  #forgetOldest(): void {
    const watched = this.#paths.size;
    this.#forget(this.#folders.keys().next().value!);
    if (this.#paths.size < watched) this.#reportLimit();
  }

  #reportLimit(): void {
    if (this.#hasReportedLimit || this.#folders.size === 0) return;
    this.#hasReportedLimit = true;
    this.mounted.onLimit(
      `Computed files have inputs in more than ${FOLDERS_MAX} folders, so programs that watch a mount miss some changes of outputs. ` +
        "Let them poll, or keep the inputs in a synced folder",
    );
  }

  #forget(folder: string): boolean {
    this.#folders.get(folder)?.dispose();
    return this.#folders.delete(folder);
  }

  [Symbol.dispose](): void {
    this.#unlisten();
    for (const folder of this.#folders.keys()) this.#forget(folder);
  }
}
