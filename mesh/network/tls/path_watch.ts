import { type TcpInfo, tcpInfo } from "../../../os/libc/mod.ts";
import { withSocket } from "./sockets.ts";

const LOOK_MS = 3000;
/** A path is broken after this long without an acknowledgement, and so many retransmissions: an idle one has none either. */
const SILENT_MS = 6000;
const RETRANSMITS = 4;

/**
 * Notices within seconds that TCP gets no acknowledgement for what was written. Members that are no neighbours exchange no
 * heartbeats that would show it. A short TCP_USER_TIMEOUT would also end streams whose reader only pauses.
 */
export class PathWatch {
  readonly #ends: readonly [Deno.Addr, Deno.Addr];
  readonly #onBroken: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #writes = 0;
  /** Looking costs a search for the socket, which a busy stream is spared. */
  #hasHeard = false;
  #isStopped = false;

  constructor(ends: readonly [Deno.Addr, Deno.Addr], onBroken: () => void) {
    this.#ends = ends;
    this.#onBroken = onBroken;
  }

  writeBegan(): void {
    this.#writes++;
    this.#lookLater();
  }

  writeEnded(): void {
    this.#writes--;
  }

  heard(): void {
    this.#hasHeard = true;
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #lookLater(): void {
    if (!this.#isStopped) this.#timer ??= setTimeout(() => this.#look(), LOOK_MS).unref();
  }

  #look(): void {
    this.#timer = undefined;
    if (this.#hasHeard) {
      this.#hasHeard = false;
      return this.#lookLater();
    }
    let info: TcpInfo | undefined;
    withSocket(...this.#ends, (fd) => (info = tcpInfo(fd)) !== undefined);
    if (info === undefined) return;
    if (info.retransmits >= RETRANSMITS && info.lastAckMs >= SILENT_MS) this.#onBroken();
    else if (info.unacked > 0 || this.#writes > 0) this.#lookLater();
  }
}
