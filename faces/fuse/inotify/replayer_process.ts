import { NO_INSPECTOR } from "../../../os/mod.ts";
import type { Order } from "./replayer.ts";

const FLAGS = ["--quiet", "-A", "--no-config", "--no-lock", "--node-modules-dir=none"];

/** A running replayer.ts. It ends with its input, so also when the daemon is killed. */
export class ReplayerProcess implements AsyncDisposable {
  /** The attribute by which it recognises this mount. */
  readonly xattr = `user.lux9.${crypto.randomUUID()}`;
  readonly #child = new Deno.Command(Deno.execPath(), {
    args: ["run", ...FLAGS, ...NO_INSPECTOR, import.meta.resolve("./replayer.ts")],
    env: { LUX9_REPLAY_XATTR: this.xattr },
    stdin: "piped",
    stdout: "piped",
    stderr: "null",
  }).spawn();
  readonly pid = this.#child.pid;
  readonly #orders = this.#child.stdin.getWriter();
  readonly #answers = this.#child.stdout.getReader();

  /** Resolves when the call has returned. Throws where the process had ended before. */
  async run(order: Order): Promise<void> {
    await this.#orders.write(new TextEncoder().encode(`${JSON.stringify(order)}\n`));
    await this.#answers.read();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([this.#orders.close(), this.#answers.cancel(), this.#child.status]);
  }
}
