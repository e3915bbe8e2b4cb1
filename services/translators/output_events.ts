import { basename, dirname, join } from "node:path";
import { namesOf, Qt } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { Slice } from "../../lib/async/turns.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { type Computed, outputName } from "../../servers/computed/mod.ts";
import { EachDirectory, type Outputs } from "../../translators/compute/mod.ts";
import { InputWatches, type Mounted } from "./input_watches.ts";

/** One save is several changes, which are reported together. */
const GATHER_MS = 30;
/** During a long copy into a folder of inputs, reporting takes at most a fifth of the time. */
const REST_FACTOR = 4;
const DIRECTORIES_MAX = 2000;

/**
 * Tells mounts of the outputs that change, appear and disappear, so that they can raise inotify events. Nobody writes to
 * an output, so the tree reports nothing by itself. It exists only while there is a mount.
 */
export class OutputEvents implements Disposable {
  readonly #held = new DisposableStack();
  readonly #stale = new Set<string>();
  /** The last names in each directory of `each` that a mount knows. */
  readonly #listings = new Map<string, Promise<Set<string>>>();
  #isReporting = false;

  constructor(readonly outputs: Outputs, readonly mounted: Mounted) {
    const watches = this.#held.use(new InputWatches(mounted, (path) => this.#changed(path)));
    for (const input of outputs.dependents.inputs) watches.add(input);
    this.#held.defer(outputs.dependents.added.subscribe((input) => watches.add(input)));
    this.#held.defer(mounted.namespace.events.listen(({ path, from }) => {
      this.#changed(path);
      if (from !== undefined) this.#changed(from);
    }));
  }

  /** Begins to follow the names in a directory. */
  watch(directory: Computed): void {
    if (!(directory instanceof EachDirectory)) return;
    this.#listings.getOrInsertComputed(directory.path, () => this.#namesIn(directory));
    evictOldest(this.#listings, DIRECTORIES_MAX);
  }

  [Symbol.dispose](): void {
    this.#held.dispose();
  }

  #changed(path: string): void {
    for (const output of this.outputs.dependents.staleBy(path)) this.#stale.add(output);
    const output = outputName(basename(path));
    if (output !== undefined) this.#stale.add(join(dirname(path), output));
    if (this.#stale.size > 0 && !this.#isReporting) this.#reportAll();
  }

  async #reportAll(): Promise<void> {
    this.#isReporting = true;
    for (let restMs = 0; this.#stale.size > 0 && !this.#held.disposed;) {
      await pause(GATHER_MS + restMs);
      const beganMs = performance.now();
      const paths = [...this.#stale];
      this.#stale.clear();
      const slice = new Slice();
      for (const path of paths) {
        if (this.#held.disposed) return;
        // Where the folder above is gone or unreadable, there is nothing left to watch.
        await Promise.allSettled([this.#report(path), slice.yieldIfDue()]);
      }
      restMs = REST_FACTOR * (performance.now() - beganMs);
    }
    this.#isReporting = false;
  }

  async #report(path: string): Promise<void> {
    const { files, root, outputOf } = this.outputs.options;
    const { namespace: { events }, call } = this.mounted;
    let folder = root();
    for (const name of namesOf(dirname(path))) folder = await files.walk(folder, name, call);
    const place = { dir: files.qid(folder).path, name: basename(path) };
    const node = await ignoreErrno(["ENOENT"], Promise.try(() => files.walk(folder, place.name, call)));
    if (!node) {
      // In a followed directory, the comparison of its names reports the removal.
      if (this.outputs.dependents.has(path) && !this.#listings.has(dirname(path))) events.invalidate(place);
      return this.outputs.dependents.forget(path);
    }
    const output = outputOf(node);
    if (!output) return;
    const qid = files.qid(node);
    const before = await this.#listings.get(path);
    if (before && output instanceof EachDirectory) {
      const listing = this.#namesIn(output);
      this.#listings.set(path, listing);
      for (const name of (await listing).symmetricDifference(before)) {
        events.invalidate({ dir: qid.path, name, isNew: !before.has(name) });
      }
    } else if (qid.type & Qt.DIR || !this.outputs.dependents.has(path)) events.invalidate(place);
    else events.invalidate({ file: qid.path, ...place });
  }

  /** A directory whose recipe fails has no outputs. */
  async #namesIn(directory: EachDirectory): Promise<Set<string>> {
    const members = await directory.members(this.mounted.call).catch(() => undefined);
    return new Set(members?.(0, Infinity).map(({ name }) => name));
  }
}
