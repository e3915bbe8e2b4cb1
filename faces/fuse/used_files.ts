import { type Attr, Errno, errnoOf, type FileServer } from "../../9p/mod.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { stampOf } from "../../servers/remote/mod.ts";
import { UNINTERRUPTED } from "./kernel/request.ts";
import { isMadeUp } from "./kernel_cache.ts";

const NAMES_MAX = 100_000;
const LOOKS_MAX = 64;
/** How long after its own change the mount looks at a file again. A short transaction has ended by then, and costs no request. */
const LOOK_DELAY_MS = 50;

interface Used {
  readonly dir: object;
  readonly name: string;
  /** The file as the holder knows it. Undefined while the mount has yet to look. */
  stamp: string | undefined;
}

/**
 * The files that the holder of one lock has used since it took the lock. While a serving node is down, a program of its machine can
 * take the lock and release it again, which leaves no trace on the lock. It shows in the files that the lock protects.
 */
export class UsedFiles implements Disposable {
  readonly #byDir = new Map<object, Map<string, Used>>();
  readonly #unknown = new Set<Used>();
  #count = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly server: FileServer<object>) {}

  /** Notes what the holder has found at a name. Only the first find counts, since the holder may still rely on it. */
  saw(dir: object, name: string, found: Attr | "missing" | "unknown"): void {
    if (this.#byDir.get(dir)?.has(name) || ++this.#count > NAMES_MAX) return;
    if (!this.#byDir.has(dir)) this.server.hold?.(dir);
    const used: Used = { dir, name, stamp: undefined };
    this.#byDir.getOrInsertComputed(dir, () => new Map()).set(name, used);
    if (found === "unknown") this.#lookSoon(used);
    else used.stamp = describe(found);
  }

  /** Call it when this mount has changed a name or its file, which is no sign of another holder. */
  changedHere(dir: object, name: string): void {
    const used = this.#byDir.get(dir)?.get(name);
    if (used) this.#lookSoon(used);
  }

  /** Says what is not as the holder knows it. Undefined if all is. */
  async findChange(): Promise<string | undefined> {
    if (this.#count > NAMES_MAX) return `it has used more than ${NAMES_MAX} files, too many to check`;
    const known = this.#byDir.values().flatMap((names) => names.values())
      .filter(({ stamp }) => stamp !== undefined).map((used) => ({ ...used })).toArray();
    const stamps = await mapConcurrently(known, LOOKS_MAX, (used) => this.#look(used));
    const changed = known.find(({ stamp }, i) => stamp !== stamps[i]);
    return changed && `${JSON.stringify(changed.name)}, which it has used, was changed by somebody else`;
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    for (const dir of this.#byDir.keys()) this.server.drop?.(dir);
    this.#byDir.clear();
  }

  #lookSoon(used: Used): void {
    used.stamp = undefined;
    this.#unknown.add(used);
    this.#timer ??= setTimeout(() => {
      const due = [...this.#unknown];
      this.#unknown.clear();
      this.#timer = undefined;
      void mapConcurrently(due, LOOKS_MAX, async (one) => {
        const stamp = await this.#look(one);
        if (!this.#unknown.has(one)) one.stamp = stamp;
      });
    }, LOOK_DELAY_MS);
  }

  /** Undefined after an error. */
  async #look({ dir, name }: Used): Promise<string | undefined> {
    const { server } = this;
    if (!this.#byDir.has(dir)) return undefined;
    try {
      const node = server.parent(dir) === dir && name === server.name(dir)
        ? dir
        : await server.walk(dir, name, UNINTERRUPTED);
      return describe(await server.getattr(node, undefined, UNINTERRUPTED));
    } catch (thrown) {
      const isGone = errnoOf(thrown) === Errno.ENOENT || errnoOf(thrown) === Errno.ESTALE;
      return isGone ? describe("missing") : undefined;
    }
  }
}

/** The length and time of a control file or a computed file mean nothing here. */
function describe(found: Attr | "missing"): string {
  if (found === "missing") return found;
  return isMadeUp(found) ? "made up" : stampOf(found);
}
