import { isDeepStrictEqual } from "node:util";
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { type ServerEntry, serverIn } from "../../../node/config/mod.ts";
import { type Code, codeOf } from "./version.ts";
import type { ServiceContext } from "../../../node/service/declaration.ts";

const RETRY_MS = 10_000;

/** Writes a server's current code into lux9.yaml, which alone decides the version that the next node starts. */
export class Recorder {
  /** Settles with the last write. Never await it in `apply`, which it waits for. */
  written: Promise<void> = Promise.resolve();
  /** Set from a failed write until a later one succeeds. */
  lastError: string | undefined;
  /** Meanwhile, the code that the configuration still names. */
  #outdated: Code | undefined;
  #pending = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(readonly name: string, readonly node: ServiceContext, readonly code: () => Code) {}

  /** Whether a configuration's code is no order to swap, because it is about to be overwritten. */
  isOutdated(code: Code): boolean {
    return this.#pending > 0 || isDeepStrictEqual(codeOf(code), this.#outdated);
  }

  /** Edits the configuration once `after` has resolved. If that fails, it is tried again until it works. */
  write(reason: string, after: Promise<unknown>): void {
    clearTimeout(this.#retry);
    this.written = this.#write(reason, after);
    this.written.catch(() => {});
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#retry);
  }

  async #write(reason: string, after: Promise<unknown>): Promise<void> {
    const { name, node: { configuration } } = this;
    this.#pending++;
    try {
      await after;
      await configuration.edit(
        reason,
        (text) =>
          configuration.parse(text).servers?.[name] &&
          serverIn(text, name, this.code() as Partial<ServerEntry>),
      );
      this.lastError = this.#outdated = undefined;
    } catch (thrown) {
      this.#outdated ??= codeOf(this.node.config.servers?.[name] ?? {});
      this.lastError = `has changed its version, but a restarted node would run the other one (${
        reasonOf(thrown)
      })`;
      clearTimeout(this.#retry);
      if (!this.#isClosed) this.#retry = setTimeout(() => this.write(reason, after), RETRY_MS);
      throw new NineError(
        errnoOf(thrown),
        `The server ${name} ${this.lastError}. The node keeps trying to write lux9.yaml`,
      );
    } finally {
      this.#pending--;
    }
  }
}
