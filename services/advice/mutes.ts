import { join } from "node:path";
import { Serial } from "../../lib/async/serial.ts";
import { ignoreErrno, NineError, replaceFile } from "../../os/mod.ts";

const MUTED_MAX = 1000;

/** The muted findings and checks of a home: the file `advice.muted`, with one a line. */
export class Mutes {
  readonly #path: string;
  readonly #changes = new Serial();

  constructor(home: string) {
    this.#path = join(home, "advice.muted");
  }

  async read(): Promise<Set<string>> {
    const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(this.#path)) ?? "";
    return new Set(text.split("\n").filter((line) => line !== ""));
  }

  /** `change` edits the set, or throws. */
  edit(change: (muted: Set<string>) => void): Promise<void> {
    return this.#changes.run(async () => {
      const muted = await this.read();
      change(muted);
      if (muted.size > MUTED_MAX) {
        throw new NineError("ENOSPC", `${MUTED_MAX} findings are muted: mute a whole check instead`);
      }
      await replaceFile(this.#path, [...muted].map((id) => `${id}\n`).join(""));
    });
  }
}
