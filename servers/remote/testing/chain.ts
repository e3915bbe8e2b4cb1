/** A client of `remote`, in front of a tree in memory whose connections end when a test wants it. */
import { type Served, served } from "../../../9p/client/testing/served.ts";
import {
  dial,
  type Duplex,
  type FileServer,
  type MaybePromise,
  NineError,
  then,
  Tree,
} from "../../../9p/mod.ts";
import { mem } from "../../mem/mod.ts";
import { type Remote, remote, type RemoteOptions } from "../mod.ts";

/** The other side's operations for its clients. */
export const ACTS = [
  "walk",
  "getattr",
  "open",
  "read",
  "create",
  "make",
  "remove",
  "rename",
  "link",
  "write",
  "setattr",
] as const;
export type Act = typeof ACTS[number];

export interface Chain extends AsyncDisposable {
  readonly behind: Served;
  /** The same files, over a connection that lasts. */
  readonly there: Tree;
  readonly here: Tree;
  readonly through: Remote;
  /** How often each was done. */
  readonly done: Partial<Record<Act, number>>;
  /** Asked before each: whether the connection dies before or after it is done. */
  dies: (act: Act) => "before" | "after" | undefined;
  /** The next request of that kind is done, or not, and the connection dies before its answer. */
  lose(act: Act, isDone: boolean): void;
  /** From now on nobody can connect; what there is ends. */
  goAway(): void;
  comeBack(): void;
  /** From now on nothing arrives from the other side, though nothing ends. */
  fallSilent(): void;
}

export async function chain(options: RemoteOptions = {}, files = mem() as FileServer): Promise<Chain> {
  const stack = new AsyncDisposableStack();
  let isAway = false;
  let isSilent = false;
  const silent: (() => void)[] = [];
  const connect = async (signal: AbortSignal): Promise<Duplex> => {
    if (isAway) throw new NineError("EHOSTUNREACH", "beta sleeps");
    const duplex = await dial(behind.address, signal);
    return {
      async read(into) {
        const count = await duplex.read(into);
        return isSilent ? await new Promise<null>((end) => silent.push(() => end(null))) : count;
      },
      write: (bytes) => duplex.write(bytes),
      close() {
        for (const end of silent.splice(0)) end();
        duplex.close();
      },
    };
  };
  const chain = {
    done: {} as Chain["done"],
    dies: (() => undefined) as Chain["dies"],
    lose(wanted: Act, isDone: boolean) {
      chain.dies = (act) => {
        if (act !== wanted) return undefined;
        chain.dies = () => undefined;
        return isDone ? "after" : "before";
      };
    },
  };
  const behind = stack.use(await served(dying(files, chain, () => behind.cut())));
  const there = stack.use(await Tree.dial(stack.use(await served(files)).address));
  const through = stack.use(remote(connect, { name: "beta", ...options }));
  const node = stack.use(await served(through.server));
  const here = stack.use(await Tree.dial(node.address));
  return Object.assign(chain, {
    behind,
    there,
    here,
    through,
    goAway() {
      isAway = true;
      behind.cut();
    },
    comeBack() {
      isAway = isSilent = false;
      void through.renew();
    },
    fallSilent: () => void (isAway = isSilent = true),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  });
}

/** The server, whose connections die before or after what `dies` says; it counts what it does. */
function dying(files: FileServer, chain: Pick<Chain, "done" | "dies">, cut: () => void): FileServer {
  const act =
    <A extends unknown[], T>(name: Act, does: (...args: A) => MaybePromise<T>) =>
    (...args: A): MaybePromise<T> => {
      const dies = chain.dies(name);
      if (dies === "before") {
        cut();
        throw new NineError("EINTR", "The client has gone");
      }
      return then(does(...args), (result) => {
        chain.done[name] = (chain.done[name] ?? 0) + 1;
        if (dies) cut();
        return result;
      });
    };
  const wrapped = ACTS.map((
    name,
  ) => [name, act(name, files[name] as (...args: unknown[]) => MaybePromise<unknown>)]);
  return { ...files, ...Object.fromEntries(wrapped) };
}
