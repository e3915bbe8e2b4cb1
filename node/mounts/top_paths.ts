import type { FileServer } from "../../9p/mod.ts";

/** A name at the top of the tree, as a service declares it. */
export interface TopPath {
  /**
   * `stored`: ordinary files. `control`: files that describe or command the node, so no policy overrides their permission
   * bits. `blocking`: control files, or trees, in which a read may wait without end.
   */
  readonly kind: "stored" | "control" | "blocking";
  /** A path is closed to both unless it names them. */
  readonly openTo?: readonly ("peers" | "translators")[];
  /** The declaration holds whatever `lux9.yaml` mounts there. Never for a new name, which users may have taken. */
  readonly isReserved?: boolean;
  /** A control file with a common name, which yields to that name in a folder that is mounted at `/`. */
  readonly givesWay?: boolean;
  /** It shows other files of the tree, so a policy's `allow` holds here as it does for these. */
  readonly isView?: boolean;
  /** Declared servers show a part of the machine here. Only `allow` opens it to others than the owner. */
  readonly isPart?: boolean;
}

/** The declared paths of all services. Every rule about top-level names is derived from this. */
export class TopPaths {
  /** The file servers of paths that are mounted only where `lux9.yaml` leaves the name free. */
  readonly defaults = new Map<string, FileServer<object>>();
  /** The names that translators cannot read. The set changes with the mounts. */
  readonly closedToTranslators = new Set<string>();
  /** The files of supervised servers that translators cannot read, wherever they are mounted or bound. */
  readonly closedServers = new WeakSet<FileServer<object>>();
  #taken: readonly string[] = [];

  constructor(readonly declared: ReadonlyMap<string, TopPath>) {
    this.setTaken([]);
  }

  get taken(): readonly string[] {
    return this.#taken;
  }

  /** The declaration in force for a name. The user's own files have none. */
  of(name: string): TopPath | undefined {
    return this.#taken.includes(name) ? undefined : this.declared.get(name);
  }

  isControl(name: string): boolean {
    const { kind = "stored", isView } = this.of(name) ?? {};
    return kind !== "stored" && !isView;
  }

  /** At these names the tree shows the user's mounts in place of a service. */
  setTaken(names: readonly string[]): void {
    this.#taken = names;
    this.closedToTranslators.clear();
    for (const [name, { openTo }] of this.declared) {
      if (!openTo?.includes("translators") && !names.includes(name)) this.closedToTranslators.add(name);
    }
  }
}
