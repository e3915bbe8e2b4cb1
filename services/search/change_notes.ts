import type { Invalidation } from "../../9p/mod.ts";
import { type ChangeEvent, namesOf, type Namespace } from "../../namespace/mod.ts";
import type { Changes } from "./messages.ts";
import { isStored, type MountPoint } from "./mount_points.ts";

/** With more notes than this, the whole tree is compared instead. */
const NOTES_MAX = 20_000;
/** `write` and `setattr` change one name only. */
const SHALLOW: readonly ChangeEvent["event"][] = ["write", "setattr"];

/** Notes which paths have changed, until the Worker takes them. */
export class ChangeNotes implements Disposable {
  places: readonly MountPoint[] = [];
  readonly #paths = new Map<string, boolean>();
  readonly #names = new Map<string, Changes["names"][number]>();
  readonly #unlisten: () => void;
  #unwatch: (() => void) | undefined;

  /** `onNoted` is called for each note. */
  constructor(readonly namespace: Namespace, readonly onNoted: () => void) {
    this.#unlisten = namespace.events.listen(({ event, path, from }) => {
      if (event === "mount" || event === "unmount") return this.mark("/", true);
      for (const one of from === undefined ? [path] : [from, path]) {
        this.#changed(one, !SHALLOW.includes(event));
      }
    });
  }

  mark(path: string, isDeep: boolean): void {
    if (this.#paths.get("/")) return;
    if (this.#paths.size >= NOTES_MAX) {
      path = "/";
      isDeep = true;
    }
    this.#paths.set(path, isDeep || this.#paths.get(path) === true);
    this.onNoted();
  }

  /** Other programs change the machine's folders too. While this is on, the node reports that for the folders that the Worker holds. */
  watchFolders(isOn: boolean): void {
    this.#unwatch?.();
    this.#unwatch = isOn ? this.namespace.events.listenForCache((one) => this.#invalidated(one)) : undefined;
    if (isOn) this.#markFolders();
  }

  take(): Changes {
    this.places = this.namespace.places();
    const changes = { places: this.places, paths: [...this.#paths], names: [...this.#names.values()] };
    this.#paths.clear();
    this.#names.clear();
    return changes;
  }

  [Symbol.dispose](): void {
    this.#unlisten();
    this.#unwatch?.();
  }

  /** A bind shows the file at another path too. */
  #changed(path: string, isDeep: boolean): void {
    if (this.#paths.get("/") || !isStored(this.places, path)) return;
    for (const names of this.namespace.aliases.ofPath(namesOf(path))) {
      this.mark(`/${names.join("/")}`, isDeep);
    }
  }

  #invalidated({ file, dir, name, isNew = false, isBorrowed }: Invalidation): void {
    if (isBorrowed || file !== undefined && dir === undefined) return;
    if (dir === undefined || name === undefined || this.#names.size >= NOTES_MAX) return this.#markFolders();
    const key = `${dir}/${name}`;
    this.#names.set(key, { dir: Number(dir), name, isNew: isNew || this.#names.get(key)?.isNew === true });
    this.onNoted();
  }

  #markFolders(): void {
    this.#names.clear();
    for (const { path, isOfMachine } of this.namespace.places()) if (isOfMachine) this.mark(path, true);
  }
}
