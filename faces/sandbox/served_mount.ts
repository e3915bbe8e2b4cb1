import { type Principal, Principals } from "../../9p/mod.ts";
import { FuseSession, Owners, Poller } from "../fuse/mod.ts";
import { c, F_SETFL, OPEN } from "../../os/libc/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { ServedTree } from "./bind.ts";

/** The sandbox has one user. The kernel would refuse to change a file of any other. */
class OneOwner extends Owners {
  override uid(_user: Principal): number {
    return this.own.uid;
  }

  override gid(_group: Principal): number {
    return this.own.gid;
  }
}

export interface ServingOptions {
  /** Names the user and the group of new files. By default they have only their numbers. */
  readonly principals?: Principals;
  /** Called with the reason for an I/O error in a bind. */
  readonly log?: (message: string) => void;
}

/**
 * The FUSE session of one bind. Each bind has a mount of its own, whose root it is: if bubblewrap walked through a tree, a
 * symlink there could make it bind any folder of the machine.
 */
export class ServedMount {
  readonly #device = Promise.withResolvers<number>();
  readonly #found = Promise.withResolvers<boolean>();
  readonly #session: Promise<FuseSession | undefined>;
  /** Resolves when the mount is gone, or was abandoned. */
  readonly ended: Promise<void>;

  constructor(
    { server, root, isNode = false, isDirect, mayLag, poller }: ServedTree,
    options: ServingOptions,
  ) {
    const { principals = new Principals([], []), log = () => {} } = options;
    this.#device.promise.catch(() => {});
    this.#session = FuseSession.start({
      server,
      root,
      isNode,
      isDirect,
      mayLag,
      log,
      mayBeFile: true,
      owners: new OneOwner(principals, { uid: Deno.uid()!, gid: Deno.gid()! }),
      poller: poller ?? new Poller({ isShared: true }),
    }, (isDirectory) => {
      this.#found.resolve(isDirectory);
      return this.#device.promise;
    }).catch((thrown) => {
      const reason = `Cannot bind /${root.join("/")}: ${reasonOf(thrown)}`;
      this.#found.reject(new NineError(errnoOf(thrown), reason));
      return undefined;
    });
    this.ended = this.#session.then(async (session) => {
      if (session === undefined) return undefined;
      await session.ended.catch((thrown) => log(reasonOf(thrown)));
      await session.stop();
      c.close(await this.#device.promise);
    });
  }

  /** Rejects if the source is missing. */
  isDirectory(): Promise<boolean> {
    return this.#found.promise;
  }

  /** Takes over the mount's descriptor of /dev/fuse. */
  serve(fd: number): void {
    c.fcntl(fd, F_SETFL, OPEN.NONBLOCK);
    this.#device.resolve(fd);
  }

  /** Fails the requests that wait and all later ones, so that no killed process waits for a silent server. */
  abandon(): void {
    this.#device.reject(new NineError("EINTR", "The sandbox has not started"));
    this.#session.then((session) => session?.stop());
  }
}
