import { type Invalidation, Qt, type U64 } from "../../9p/mod.ts";
import type { Namespace } from "../../namespace/mod.ts";
import { type Dentry, FileWatch, type HostServer } from "../../servers/host/mod.ts";
import type { TreeWatch } from "../../translators/compute/mod.ts";

type Node = Parameters<Namespace["path"]>[0];

/** Watches files in volumes and in memory by the node's invalidations, and those in served folders by inotify. */
export class NamespaceWatch implements TreeWatch {
  /** By qid.path. */
  readonly #watched = new Set<U64>();
  readonly #listening = new DisposableStack();
  #ofHost: FileWatch | undefined;
  #hasVolumes = false;
  #hasChanged = false;

  constructor(readonly namespace: Namespace) {
    const { events } = namespace;
    this.#listening.defer(events.listenForCache((invalidation) => this.#hear(invalidation)));
    // Another replica's changes are reported late, and by a name that may be another hard link. So any of them counts.
    this.#listening.defer(events.lateChanged.subscribe(() => void (this.#hasChanged ||= this.#hasVolumes)));
  }

  add(node: Node, name?: string): boolean {
    // Only a change of the mounts gives that name another file.
    if (name !== undefined && node.point?.children.get(name)?.members.length) return true;
    const { path, type } = this.namespace.server.qid(node);
    // A link's target changes only with the names of its directory.
    if (type & Qt.SYMLINK) return true;
    const [first, second] = node.point?.backings ?? [node];
    if (second || first?.mount?.bound) return false;
    if (this.#watched.has(path)) return true;
    this.#watched.add(path);
    if (!first) return true;
    if (first.mount!.source.isExclusive) return this.#hasVolumes = true;
    const host = first.mount!.server as Partial<HostServer>;
    return host.watchFile?.(first.inner as Dentry, this.#ofHost ??= new FileWatch()) ?? false;
  }

  #hear({ file, dir }: Invalidation): void {
    const changed = file ?? dir;
    if (changed === undefined || this.#watched.has(changed)) this.#hasChanged = true;
  }

  hasChanged(): boolean {
    return this.#hasChanged || (this.#ofHost?.hasChanged() ?? false);
  }

  [Symbol.dispose](): void {
    this.#listening.dispose();
    this.#ofHost?.[Symbol.dispose]();
  }
}
