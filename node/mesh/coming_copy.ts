import { type Call, reasonOf } from "../../9p/mod.ts";
import type { OperationId } from "../../mesh/member/mod.ts";
import { secretIn } from "../../state/identity/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { CloneProgress } from "../../state/worker/mod.ts";
import { changeConfig, mountedIn } from "../config/mod.ts";
import { keyFileOf } from "../home/mod.ts";
import { type LocalSettings, pause, type RunningMesh } from "../../mesh/membership/mod.ts";
import type { VolumeService } from "../services/volumes.ts";
import { fetchFirstCopy } from "./fetch_first_copy.ts";

/** Where a node has the volume `data`, without being told. */
const DATA = "/data";
/** Until a copy that did not open is tried again: doubled each time. */
const AGAIN_MS = 1000;
const AGAIN_MS_MAX = 15_000;

export type Wanted = LocalSettings["copies"][string];

export interface ComingCopyOptions {
  readonly home: string;
  /** A request of the node's owner. */
  readonly call: Call;
  readonly mesh: RunningMesh;
  readonly volumes: VolumeService;
  /** The shared volume. */
  readonly id: OperationId;
  readonly wanted: Wanted;
  /** Makes the writes with this secret count as this member's. */
  claim(secret: Uint8Array): void;
  /** The copy is open and mounted. If this throws, all is tried again. */
  onOpen(store: VolumeStore): void;
  /** Something went wrong with a member, or "mesh". */
  onTrouble(about: string, reason: string): void;
}

/** A copy that is not open yet: it is being opened, or its first copy is on its way. */
export class ComingCopy {
  /** Why it is not here yet. */
  reason: string | undefined;
  progress: CloneProgress | undefined;
  readonly #options: ComingCopyOptions;
  readonly #stop = new AbortController();

  constructor(options: ComingCopyOptions) {
    this.#options = options;
  }

  /** Tries until the copy is open or `stop` is called: the cause of a failure, such as a full disk, may end at any time. */
  async run(): Promise<void> {
    const { signal } = this.#stop;
    for (let waitMs = AGAIN_MS; !signal.aborted; waitMs = Math.min(waitMs * 2, AGAIN_MS_MAX)) {
      try {
        return await this.#open(signal);
      } catch (thrown) {
        if (signal.aborted) return;
        this.reason = reasonOf(thrown);
        this.#options.onTrouble("mesh", this.reason);
        await pause(waitMs, signal);
      }
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  async #open(signal: AbortSignal): Promise<void> {
    const { home, call, mesh, volumes, id, wanted: { name, at, contents }, claim, onTrouble } = this.#options;
    const { volume } = mesh.kept.membership.volumes.get(id)!;
    if (!await isCopyHere(volumes, name, volume)) {
      claim(secretIn(keyFileOf(home)));
      await fetchFirstCopy({
        ...{ home, mesh, id, name, contents, signal, onTrouble },
        // A volume of that name may have been made since, as /data is when somebody looks at it.
        makeRoom: async () => void await volumes.makeRoom(name, undefined, call),
        onProgress: (progress) => {
          this.progress = progress;
          this.reason = undefined;
        },
        onReason: (reason) => this.reason = reason,
      });
    }
    if (volumes.placesOf(name).length === 0) {
      // It has that place after the next start, too: as people would say it themselves.
      if (at !== undefined && at !== DATA) changeConfig(home, (text) => mountedIn(text, name, at));
      await volumes.mount(name, at ?? `/vol/${name}`);
    }
    await volumes.showPast(name);
    const store = await volumes.volumes.store(name);
    signal.throwIfAborted();
    claim(store.index.meta("secret") as Uint8Array);
    this.#options.onOpen(store);
  }
}

/** Whether the volume of that name is a copy of the one with that id, as after a pause of the subscription. */
export async function isCopyHere({ volumes }: VolumeService, name: string, volume: string): Promise<boolean> {
  if (!volumes.names().includes(name)) return false;
  // It is not served yet where an earlier try failed after the first copy had come.
  await volumes.server(name);
  return (await volumes.store(name)).index.meta("volume") === volume;
}
