import { Errno, errnoOf, NineError, O, type RemoteFile, type Tree } from "../../9p/mod.ts";
import { Slots } from "../../lib/async/slots.ts";
import { reasonOf } from "../../os/mod.ts";

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/** The open files of one conversation of `/net/tcp`. */
export interface Conversation extends AsyncDisposable {
  readonly number: string;
  readonly data: RemoteFile;
  /** Writes a line to its `ctl`. */
  order(line: string): Promise<void>;
  /** The error with the reason that the conversation has kept, if it has one. */
  explain(thrown: unknown): Promise<NineError>;
}

/** An announced port. */
export interface Announced extends AsyncDisposable {
  readonly port: number;
  accept(): Promise<Conversation>;
  /** Whether the port is still held. Waits while the node is silent. */
  isHeld(): Promise<boolean>;
}

/** An error whose message is meant for the user. */
export class Explained extends NineError {}

const utf8 = new TextEncoder();
/** A session takes 1,024 requests, and more connections than that may end at once. */
const endings = new Slots(64);

async function inTurn<T>(act: () => Promise<T>): Promise<T> {
  const release = await endings.take();
  return await act().finally(release);
}

/** Dials and announces by another node's `/net`, as dial(2) of Plan 9 does. */
export class RemoteNet {
  /** Fids are kept, since each name of a walk costs a round trip to that node. */
  private constructor(readonly node: string, readonly tcp: RemoteFile, readonly clone: RemoteFile) {}

  static async of(tree: Tree, node: string): Promise<RemoteNet> {
    const tcp = await tree.walk(`/n/${node}/net/tcp`);
    return new RemoteNet(node, tcp, await tcp.walk(["clone"]));
  }

  async dial({ host, port }: HostAndPort): Promise<Conversation> {
    const ctl = await opened(this.clone.clone(), O.RDWR);
    return await this.#conversation(ctl, `sequenced\nconnect ${host}!${port}`);
  }

  async announce({ host, port }: HostAndPort): Promise<Announced> {
    await using stack = new AsyncDisposableStack();
    const ctl = await opened(this.clone.clone(), O.RDWR);
    const number = await textOf(ctl).catch((thrown) => (ctl.letGo(), Promise.reject(thrown)));
    const announced = stack.use(await this.#conversation(ctl, `sequenced\nannounce ${host}!${port}`));
    const local = await this.#read(number, "local");
    const kept = stack.move();
    return {
      port: Number(local.split("!")[1]),
      accept: async () => {
        const called = await opened(this.tcp.walk([number, "listen"]), O.RDWR).catch(async (thrown) => {
          throw await announced.explain(thrown);
        });
        return await this.#conversation(called);
      },
      isHeld: () => textOf(ctl).then((now) => now === number, () => false),
      [Symbol.asyncDispose]: () => kept.disposeAsync(),
    };
  }

  /** Throws what `dial` would, if this node may not connect there. It makes no connection. */
  async check({ host, port }: HostAndPort): Promise<void> {
    await using cs = await opened(this.tcp.walk(["..", "cs"]), O.RDWR);
    await cs.write(0, utf8.encode(`tcp!${host}!${port}`));
  }

  /** How many conversations the node gives a user. */
  async limit(): Promise<number> {
    await using stats = await opened(this.tcp.walk(["stats.json"]), O.RDONLY);
    return Number(/"limit":(\d+)/.exec(await textOf(stats))?.[1] ?? 0);
  }

  close(): void {
    this.tcp.letGo();
    this.clone.letGo();
  }

  /** Owns `ctl`. It writes the lines while it opens `data`. */
  async #conversation(ctl: RemoteFile, lines?: string): Promise<Conversation> {
    const order = async (line: string) => void await ctl.write(0, utf8.encode(line));
    const number = textOf(ctl);
    const [data, started] = await Promise.allSettled([
      number.then((name) => opened(this.tcp.walk([name, "data"]), O.RDWR)),
      lines === undefined ? undefined : order(lines),
    ]);
    const explain = async (thrown: unknown) => {
      const kept = await number.then((name) => inTurn(() => this.#read(name, "err"))).catch(() => "");
      return new Explained(errnoOf(thrown), kept.trim() || reasonAt(this.node, thrown));
    };
    const close = async () => {
      await inTurn(() =>
        Promise.allSettled([ctl.close(), data.status === "fulfilled" && data.value.close()])
      );
    };
    if (data.status === "fulfilled" && started.status === "fulfilled") {
      return {
        number: await number,
        data: data.value,
        order: (line) => inTurn(() => order(line)),
        explain,
        [Symbol.asyncDispose]: close,
      };
    }
    throw await explain([started, data].find((one) => one.status === "rejected")!.reason).finally(close);
  }

  async #read(number: string, name: string): Promise<string> {
    await using file = await opened(this.tcp.walk([number, name]), O.RDONLY);
    return await textOf(file);
  }
}

/** Whether the fids of a `RemoteNet` have failed, before any conversation began. */
export function isStale(thrown: unknown): boolean {
  return !(thrown instanceof Explained) && errnoOf(thrown) !== Errno.EMFILE;
}

/** The likely reason behind an errno of that node's `/net`. */
export function reasonAt(node: string, thrown: unknown): string {
  if (thrown instanceof Explained) return thrown.message;
  switch (errnoOf(thrown)) {
    case Errno.ENOENT:
    case Errno.EACCES:
      return `${node} does not allow this node that: see lux9 mesh allowed and the policies, on ${node}`;
    case Errno.EMFILE:
      return `${node} allows this node no more connections`;
    case Errno.ENOTCONN:
      return `${node} cannot be reached: lux9 mesh peers says why`;
    case Errno.EIO:
    case Errno.ESTALE:
      return `The connection to ${node} was lost, or its network server has restarted`;
    default:
      return reasonOf(thrown);
  }
}

async function opened(walking: Promise<RemoteFile>, flags: number): Promise<RemoteFile> {
  const file = await walking;
  return await file.open(flags).catch((thrown) => (file.letGo(), Promise.reject(thrown)));
}

async function textOf(file: RemoteFile): Promise<string> {
  return new TextDecoder().decode(await file.readBytes(0, 1024));
}
