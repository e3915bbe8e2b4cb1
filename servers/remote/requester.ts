import {
  ConnectionLost,
  type Found,
  type RemoteFile,
  type RequestContext,
  type U64,
  type Unanswered,
  untilAnswered,
} from "../../9p/mod.ts";
import type { Link } from "./link.ts";
import type { Bound, Dentries, Dentry } from "./dentry.ts";
import { ignoreErrno } from "../../os/mod.ts";

/** A name in a directory. */
export interface Name {
  readonly dir: Dentry;
  readonly name: string;
}

/** Without a user, the request is made as the link's own. */
type Asking = Pick<RequestContext, "signal"> & Partial<Pick<RequestContext, "user">>;

export const SAME: Unanswered = { does: "same" };
/** For requests whose outcome cannot be seen from a name. */
export const nowhere = (): Promise<Found> => Promise.resolve({});

/** Requests about dentries, which are sent again where the connection dies before the answer. */
export class Requester {
  /** Runs before each attempt to change names, and may refuse it. */
  admit = (_call: RequestContext): Promise<void> | undefined => undefined;

  constructor(readonly link: Link, readonly dentries: () => Dentries) {}

  /** Does something with a fid of the dentry, which is kept meanwhile. Throws `ConnectionLost`. */
  async once<T>(
    dentry: Dentry,
    { signal, user }: Asking,
    action: (bound: Bound) => Promise<T>,
    waitMs?: number,
  ): Promise<T> {
    const dentries = this.dentries();
    dentries.hold(dentry);
    dentry.requests++;
    try {
      const bound = await dentries.bound(dentry, signal, waitMs, user);
      try {
        return await action(bound);
      } catch (thrown) {
        throw this.link.explain(bound.life, thrown);
      }
    } finally {
      dentry.requests--;
      dentry.clunkReplaced();
      dentries.drop(dentry);
    }
  }

  /** The same with fids of two dentries, which are numbers of one connection. */
  onceWithBoth<T>(
    dir: Dentry,
    dentry: Dentry,
    call: Asking,
    action: (dir: RemoteFile, file: RemoteFile) => Promise<T>,
  ): Promise<T> {
    return this.once(dir, call, ({ life, file: to }) =>
      this.once(dentry, call, ({ file }) => {
        if (file.client === to.client) return action(to, file);
        throw new ConnectionLost(this.link.name, life.client.end ?? this.link.absent());
      }));
  }

  /** Like `once` for an idempotent request, which is resent until it is answered. */
  async by<T>(
    dentry: Dentry,
    call: RequestContext,
    action: (bound: Bound) => Promise<T>,
    waitMs?: number,
  ): Promise<T> {
    const send = () => this.once(dentry, call, action, waitMs);
    return await untilAnswered(SAME, { send, look: nowhere }) as T;
  }

  /**
   * Changes names exactly once. If the reply is lost, `names` are looked up to learn the outcome; returns
   * undefined if they show that it was done.
   */
  async change<T>(
    request: Unanswered,
    names: { readonly old?: Name; readonly new?: Name },
    call: RequestContext,
    send: () => Promise<T>,
  ): Promise<T | undefined> {
    return await untilAnswered(request, {
      send: () => this.admit(call)?.then(send) ?? send(),
      look: async (wanted) => {
        const found: { -readonly [which in keyof Found]: Found[which] } = {};
        for (const which of wanted) found[which] = await this.#fileAt(names[which]!, call);
        return found;
      },
    });
  }

  /** It waits for the server as an open file does: without this answer the change fails with EIO, and no caller may repeat it. */
  #fileAt({ dir, name }: Name, call: RequestContext): Promise<U64 | undefined> {
    const found = this.once(dir, call, async ({ file: from }) => {
      const file = await from.walk([name], call.signal);
      file.letGo();
      return file.qid.path;
    }, this.link.openFilesWaitMs);
    // A directory that is gone has no names.
    return ignoreErrno(["ENOENT", "ESTALE"], found);
  }
}
