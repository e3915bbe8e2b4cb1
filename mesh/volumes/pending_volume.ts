import { backOffMs } from "../../os/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import type { OperationId } from "../member/mod.ts";
import { secretIn } from "../../state/identity/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { CloneProgress } from "../../state/worker/mod.ts";
import { type LocalSettings, pause, type RunningMesh } from "../membership/mod.ts";
import { fetchFirstCopy } from "./fetch_first_copy.ts";
import type { VolumeHost } from "./volume_host.ts";

/** Until a copy that did not open is tried again: doubled each time. */
const AGAIN_MS = 1000;
const AGAIN_MS_MAX = 15_000;

export type Wanted = LocalSettings["copies"][string];

export interface PendingVolumeOptions {
  readonly mesh: RunningMesh;
  readonly host: VolumeHost;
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
export class PendingVolume {
  /** Why it is not here yet. */
  reason: string | undefined;
  progress: CloneProgress | undefined;
  readonly #options: PendingVolumeOptions;
  readonly #stop = new AbortController();

  constructor(options: PendingVolumeOptions) {
    this.#options = options;
  }

  /** Tries until the copy is open or `stop` is called: the cause of a failure, such as a full disk, may end at any time. */
  async run(): Promise<void> {
    const { signal } = this.#stop;
    for (let tries = 1; !signal.aborted; tries++) {
      try {
        return await this.#open(signal);
      } catch (thrown) {
        if (signal.aborted) return;
        this.reason = reasonOf(thrown);
        this.#options.onTrouble("mesh", this.reason);
        await pause(backOffMs({ firstMs: AGAIN_MS, lastMs: AGAIN_MS_MAX }, tries), signal);
      }
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  async #open(signal: AbortSignal): Promise<void> {
    const { host, mesh, id, wanted: { name, at, contents }, claim, onTrouble } = this.#options;
    const { volume } = mesh.kept.membership.volumes.get(id)!;
    if (!await isCopyHere(host, name, volume)) {
      claim(secretIn(host.keyFile));
      await fetchFirstCopy({
        ...{ host, mesh, id, name, contents, signal, onTrouble },
        onProgress: (progress) => {
          this.progress = progress;
          this.reason = undefined;
        },
        onReason: (reason) => this.reason = reason,
      });
    }
    await host.mount(name, at);
    const store = await host.store(name);
    signal.throwIfAborted();
    claim(store.index.meta("secret") as Uint8Array);
    this.#options.onOpen(store);
  }
}

/** Whether the volume of that name is a copy of the one with that id, as after a pause of the subscription. */
export async function isCopyHere(host: VolumeHost, name: string, volume: string): Promise<boolean> {
  return host.has(name) && (await host.store(name)).index.meta("volume") === volume;
}
