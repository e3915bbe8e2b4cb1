import { type Duplex, NineError } from "../../9p/mod.ts";
import { Child, type Instance, type Run, WorkerThread } from "../../supervisor/mod.ts";
import type { Key } from "../member/mod.ts";
import { splice } from "../tls/mod.ts";
import { orAborted } from "../../lib/or_aborted.ts";
import type { FromWorker, ToWorker } from "./messages.ts";
import { PortStream } from "./port_stream.ts";

export interface RelayOptions {
  /** The member's secret, as PEM. */
  readonly secret: string;
  /** A member has opened a stream through another one. */
  onStream(key: Key, stream: PortStream): void;
  /** The Worker has died, and all its streams with it. */
  onFail(reason: string): void;
}

/** The timeout of a request to the Worker. */
const ANSWER_MS = 20_000;

/** The supervised Worker with libp2p, as the main isolate sees it. It starts when it is first used. */
export class RelayWorker {
  readonly #child = new Child({ spawn: (run) => this.#spawn(run) });
  #thread: WorkerThread<ToWorker, FromWorker> | undefined;
  readonly #waiting = new Map<number, PromiseWithResolvers<MessagePort | undefined>>();
  readonly #streams = new Set<PortStream>();
  #lastId = 0;

  constructor(readonly options: RelayOptions) {
    this.#child.list("relay");
  }

  /** How many streams libp2p runs on. */
  carried = 0;

  /** Gives libp2p a stream to a proven member, until either ends. False, with the stream closed, if no Worker runs. */
  carry(key: Key, isDialler: boolean, duplex: Duplex): boolean {
    const thread = this.#running();
    if (thread === undefined) {
      duplex.close();
      return false;
    }
    const { port1, port2 } = new MessageChannel();
    const inner = this.#hold(new PortStream(port1));
    thread.post({ type: "carry", key, isDialler, port: port2 }, [port2]);
    this.carried++;
    splice(duplex, inner).then(() => this.carried--);
    return true;
  }

  /** Lets others reach this node through `relay`, whose stream was given to `carry`. Throws EHOSTUNREACH if it refuses. */
  async reserve(relay: Key): Promise<void> {
    await this.#ask((id) => ({ type: "reserve", id, relay }));
  }

  /** Opens a stream to `key` through `relay`. libp2p proves the key. Throws EHOSTUNREACH if that route fails. */
  async connect(relay: Key, key: Key, signal?: AbortSignal): Promise<PortStream> {
    const asked = this.#ask((id) => ({ type: "connect", id, relay, key }));
    try {
      return this.#hold(new PortStream((await orAborted(asked, signal))!));
    } catch (thrown) {
      asked.then((late) => late && new PortStream(late).close(), () => {});
      throw thrown;
    }
  }

  /** Ends the Worker until it is used again. */
  rest(): void {
    if (this.#child.state.phase.name !== "running") return;
    this.#thread?.kill();
    this.#thread = undefined;
  }

  close(): void {
    void this.#child.close();
    this.#endAll("It was closed");
  }

  #spawn(run: Run): Instance {
    const thread = this.#thread = new WorkerThread(new URL("./worker.ts", import.meta.url), {
      name: "mesh relay",
      onMessage: (message: FromWorker) => message.type === "ready" ? run.ready() : this.#receive(message),
      onExit: (reason) => {
        if (reason !== undefined && this.#thread !== undefined) this.options.onFail(reason);
        this.#endAll(reason ?? "It was idle");
        run.exited(reason);
      },
    });
    thread.post({ type: "start", secret: this.options.secret });
    return thread;
  }

  #endAll(reason: string): void {
    this.#thread = undefined;
    for (const { reject } of this.#waiting.values()) reject(unreachable(reason));
    this.#waiting.clear();
    for (const stream of [...this.#streams]) stream.close();
  }

  /** Undefined while it is stopped or backs off. */
  #running(): WorkerThread<ToWorker, FromWorker> | undefined {
    this.#child.send("need");
    return this.#thread;
  }

  #hold(stream: PortStream): PortStream {
    this.#streams.add(stream);
    stream.closed.subscribe(() => this.#streams.delete(stream));
    return stream;
  }

  #ask(message: (id: number) => ToWorker): Promise<MessagePort | undefined> {
    const thread = this.#running();
    if (thread === undefined) return Promise.reject(unreachable("The relay Worker does not run"));
    const id = ++this.#lastId;
    const waiting = Promise.withResolvers<MessagePort | undefined>();
    this.#waiting.set(id, waiting);
    thread.post(message(id));
    const late = setTimeout(() => {
      this.#waiting.delete(id);
      waiting.reject(unreachable(`It took longer than ${ANSWER_MS} ms`));
    }, ANSWER_MS);
    return waiting.promise.finally(() => clearTimeout(late));
  }

  #receive(message: Exclude<FromWorker, { type: "ready" }>): void {
    if (message.type === "incoming") {
      return this.options.onStream(message.key, this.#hold(new PortStream(message.port)));
    }
    const waiting = this.#waiting.get(message.id);
    this.#waiting.delete(message.id);
    if (message.type === "done" && waiting) waiting.resolve(message.port);
    else if (message.type === "done") message.port?.close();
    else waiting?.reject(unreachable(message.reason));
  }
}

function unreachable(reason: string): NineError {
  return new NineError("EHOSTUNREACH", `No way through another member: ${reason}`);
}
