import { type NineError, removeQuietly } from "../../os/mod.ts";
import type { RoomBeside } from "./room_beside.ts";

/** The file that a run writes a long output to. It takes room until the output is kept, or its last reader has gone. */
export class Spool {
  #bytes = 0;
  /** Why the output must stop; set once. */
  refusal: NineError | undefined;

  /**
   * The writer creates the file. `user` owns the run. `inputBytes`, the quota that its inputs take, is not
   * counted, so that a pipeline is not stopped by its own output.
   */
  constructor(
    readonly path: string,
    readonly user: string,
    readonly room: RoomBeside,
    readonly inputBytes: () => number,
    readonly takeDisk: (bytes: number) => NineError | undefined,
  ) {}

  get bytes(): number {
    return this.#bytes;
  }

  /** Records the file's new size. False if it is new and the user is over quota, or if the disk is full. */
  grow(bytes: number): boolean {
    if (this.#bytes === 0) this.refusal = this.room.refusal(this.user, this.inputBytes());
    if (bytes > this.#bytes) this.refusal ??= this.takeDisk(bytes - this.#bytes);
    this.room.take(this.user, bytes - this.#bytes);
    this.#bytes = bytes;
    return this.refusal === undefined;
  }

  /** The file counts elsewhere from now on, or has gone. */
  end(): void {
    this.room.give(this.user, this.#bytes);
    this.#bytes = 0;
  }

  /** Removes the file. */
  discard(): void {
    if (this.#bytes === 0) return;
    removeQuietly(this.path);
    this.end();
  }
}
