import { backOffMs } from "../../../os/mod.ts";
import { reasonOf } from "../../../os/mod.ts";
import type { OperationId } from "../../membership/mod.ts";
import { secretIn } from "../../../state/identity/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import type { CloneProgress } from "../../../state/worker/mod.ts";
import type { LocalSettings, RunningMesh } from "../../runtime/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { STALL_MS } from "../../../lib/stages/mod.ts";
import { fetchFirstCopy } from "./fetch_first_copy.ts";
import type { Transfers } from "./transfers.ts";
import type { VolumeHost } from "./volume_host.ts";

/** The first delay before opening is tried again; it doubles. */
const AGAIN_MS = 1000;
const AGAIN_MS_MAX = 15_000;

export type Wanted = LocalSettings["copies"][string];

export interface PendingVolumeOptions {
  readonly mesh: RunningMesh;
  readonly host: VolumeHost;
  /** The id of the share. */
  readonly id: OperationId;
  readonly wanted: Wanted;
  readonly transfers: Transfers;
  /** Makes the writes with this secret count as this member's. */
  claim(secret: Uint8Array): void;
  /** Called when the replica is open and mounted. If this throws, everything is tried again. */
  onOpen(store: VolumeStore): void;
  /** Called for a failure. `about` is a member's name, or "mesh". */
  onError(about: string, reason: string): void;
}

/** A replica that is not open yet: it is being opened, or its first copy is arriving. */
export class PendingVolume {
  /** Why it is not open yet. */
  reason: string | undefined;
  progress: CloneProgress | undefined;
  readonly #options: PendingVolumeOptions;
  readonly #stop = new AbortController();
  #hasStalled = false;
  #movedMs = performance.now();

  constructor(options: PendingVolumeOptions) {
    this.#options = options;
  }

  /** A first copy that is checking what it has received is silent, but makes progress. */
  get isStalled(): boolean {
    return this.#hasStalled && !this.progress?.isChecking && performance.now() - this.#movedMs > STALL_MS;
  }

  /** Retries until the replica is open or `stop` is called: the cause of a failure, such as a full disk, may end at any time. */
  async run(): Promise<void> {
    const { signal } = this.#stop;
    for (let tries = 1; !signal.aborted; tries++) {
      try {
        return await this.#open(signal);
      } catch (thrown) {
        if (signal.aborted) return;
        this.reason = reasonOf(thrown);
        this.#options.onError("mesh", this.reason);
        await pause(backOffMs({ firstMs: AGAIN_MS, lastMs: AGAIN_MS_MAX }, tries), signal);
      }
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  async #open(signal: AbortSignal): Promise<void> {
    const { host, mesh, id, wanted, transfers, claim, onError } = this.#options;
    const { name, at, contents, isPaused, isReceiveOnly = false } = wanted;
    const { volume } = mesh.kept.membership.volumes.get(id)!;
    if (!await isCopyHere(host, name, volume)) {
      if (isPaused) return;
      claim(secretIn(host.keyFile));
      await fetchFirstCopy({
        host,
        mesh,
        id,
        name,
        contents,
        signal,
        transfers,
        onError,
        onStall: () => this.#hasStalled = true,
        namesFirst: wanted.isThin ? "always" : wanted.namesFirst,
        isHere: () => isCopyHere(host, name, volume),
        onProgress: (progress) => {
          this.#movedMs = performance.now();
          this.progress = progress;
          this.reason = undefined;
        },
        onReason: (reason) => this.reason = reason,
      });
    }
    // Before the mount, so that no write gets in first.
    const store = await host.store(name);
    signal.throwIfAborted();
    // The first session needs the Worker, which can start while the source is dialled.
    if (store.isArriving) store.state.wake();
    store.isReceiveOnly = isReceiveOnly;
    await host.mount(name, at);
    signal.throwIfAborted();
    claim(store.index.meta("secret") as Uint8Array);
    this.#options.onOpen(store);
  }
}

/** Whether the local volume of that name is a replica of the volume with that id, as after an earlier subscription. */
export async function isCopyHere(host: VolumeHost, name: string, volume: string): Promise<boolean> {
  return host.has(name) && (await host.store(name)).index.meta("volume") === volume;
}
