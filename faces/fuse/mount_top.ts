/**
 * The top of a mount is also an entry of the folder above, often the home, and `ls -l` of that folder must neither wait for the
 * server nor fail. So questions about the top get a substitute answer while the server is away or silent.
 */
import { Errno, errnoOf } from "../../os/mod.ts";

/** How long a question waits for a server that may only be slow. */
const PATIENCE_MS = 2000;
/** How often a waiting question looks whether the connection has been lost. */
const LOOK_MS = 50;

export class MountTop {
  readonly #isAway: () => boolean;
  /** The questions that were given up and are still unanswered. While there is one, the next does not wait again. */
  #overdue = 0;

  constructor(isAway: () => boolean) {
    this.#isAway = isAway;
  }

  /** The server's answer, or undefined if the server, or the node behind it that has the folder, is away or silent. */
  async ask<T>(question: () => T | Promise<T>): Promise<T | undefined> {
    if (this.#overdue > 0 || this.#isAway()) return undefined;
    const answer = Promise.try(question).catch((thrown) => {
      if (errnoOf(thrown) !== Errno.ENOTCONN) throw thrown;
      return undefined;
    });
    const givenUp = Promise.withResolvers<undefined>();
    let waitedMs = 0;
    const looking = setInterval(() => {
      waitedMs += LOOK_MS;
      if (waitedMs < PATIENCE_MS && !this.#isAway()) return;
      this.#overdue++;
      // Nobody waits for this answer any more, and the next question meets a lasting error again.
      void answer.catch(() => {}).then(() => this.#overdue--);
      givenUp.resolve(undefined);
    }, LOOK_MS);
    try {
      return await Promise.race([answer, givenUp.promise]);
    } finally {
      clearInterval(looking);
    }
  }
}
