import { type Attr, Errno, errnoOf, type FileServer, Qt, type U64 } from "../../9p/mod.ts";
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
  /** Its qid.path, once that is known. */
  file?: U64 | undefined;
}

/**
 * The files that the holder of one lock has used since it took the lock. While a serving node is down, a program of its machine can
 * take the lock and release it again, which leaves no trace on the lock. It shows in the files that the lock protects.
 */
export class UsedFiles implements Disposable {
  readonly #byDir = new Map<object, Map<string, Used>>();
  /** A change by one name of a file shows in all its hard links. */
  readonly #byFile = new Map<U64, Set<Used>>();
  readonly #unknown = new Set<Used>();
  #count = 0;
  #changes = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `findEarlier` calls `saw` for the files that the holder had opened before it took the lock. */
  constructor(readonly server: FileServer<object>, findEarlier: () => void) {
    this.#timer = setTimeout(() => {
      findEarlier();
      this.#lookAtUnknown();
    }, LOOK_DELAY_MS);
  }

  /** Notes what the holder has found at a name. Only the first find counts, since the holder may still rely on it. */
  saw(dir: object, name: string, found: Attr | "missing" | "unknown"): void {
    if (this.#byDir.get(dir)?.has(name) || ++this.#count > NAMES_MAX) return;
    if (!this.#byDir.has(dir)) this.server.hold?.(dir);
    const used: Used = { dir, name, stamp: undefined };
    this.#byDir.getOrInsertComputed(dir, () => new Map()).set(name, used);
    if (found === "unknown") this.#lookSoon(used);
    else this.#learn(used, found);
  }

  /** Call it when this mount has changed a name or a file, which is no sign of another holder. */
  changedHere(dir: object, name: string, file?: U64): void {
    this.#changes++;
    const used = this.#byDir.get(dir)?.get(name);
    if (used) this.#lookSoon(used);
    for (const one of [file, used?.file]) this.#byFile.get(one!)?.forEach((link) => this.#lookSoon(link));
  }

  /** Says what is not as the holder knows it. Undefined if all is. */
  async findChange(): Promise<string | undefined> {
    if (this.#count > NAMES_MAX) return `it has used more than ${NAMES_MAX} files, too many to check`;
    const known = this.#byDir.values().flatMap((names) => names.values())
      .filter(({ stamp }) => stamp !== undefined).map((used) => ({ ...used })).toArray();
    const found = await mapConcurrently(known, LOOKS_MAX, (used) => this.#look(used));
    const changed = known.find(({ stamp }, i) => !found[i] || stamp !== describe(found[i]));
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
    this.#timer ??= setTimeout(() => this.#lookAtUnknown(), LOOK_DELAY_MS);
  }

  #lookAtUnknown(): void {
    const due = [...this.#unknown];
    this.#unknown.clear();
    this.#timer = undefined;
    void mapConcurrently(due, LOOKS_MAX, async (used) => {
      const changes = this.#changes;
      const found = await this.#look(used);
      if (!found || this.#unknown.has(used)) return;
      this.#learn(used, found);
      // A write by another name of the file may have come in between, unnoticed.
      if (found !== "missing" && found.nlink > 1 && !(found.qid.type & Qt.DIR) && changes !== this.#changes) {
        this.#lookSoon(used);
      }
    });
  }

  #learn(used: Used, found: Attr | "missing"): void {
    used.stamp = describe(found);
    this.#byFile.get(used.file!)?.delete(used);
    if (this.#byFile.get(used.file!)?.size === 0) this.#byFile.delete(used.file!);
    used.file = found === "missing" ? undefined : found.qid.path;
    if (used.file !== undefined) this.#byFile.getOrInsertComputed(used.file, () => new Set()).add(used);
  }

  /** Undefined after an error. */
  async #look({ dir, name }: Used): Promise<Attr | "missing" | undefined> {
    const { server } = this;
    if (!this.#byDir.has(dir)) return undefined;
    try {
      const node = server.parent(dir) === dir && name === server.name(dir)
        ? dir
        : await server.walk(dir, name, UNINTERRUPTED);
      return await server.getattr(node, undefined, UNINTERRUPTED);
    } catch (thrown) {
      const isGone = errnoOf(thrown) === Errno.ENOENT || errnoOf(thrown) === Errno.ESTALE;
      return isGone ? "missing" : undefined;
    }
  }
}

/** The ctime shows a change that has put the old mtime back. The times of a control file or a computed file mean nothing here. */
function describe(found: Attr | "missing"): string {
  if (found === "missing") return found;
  if (isMadeUp(found)) return "made up";
  return found.size === 0 ? stampOf(found) : `${stampOf(found)} ${found.ctimeSec}.${found.ctimeNsec}`;
}
