/** The part of `Worker` that also a nested Worker has. */
export interface StartedWorker {
  onmessage: ((event: MessageEvent) => void) | null;
  onerror: ((event: ErrorEvent) => void) | null;
  onmessageerror: ((event: MessageEvent) => void) | null;
  postMessage(message: unknown, transfer?: Transferable[]): void;
  terminate(): void;
}

/** A Worker's request that the main isolate start another one. */
export interface NestedStart {
  readonly module: string;
  readonly name: string;
  /** Carries the messages between the two Workers. */
  readonly messages: MessagePort;
  /** Carries the text of an uncaught error to the requester, and the order to terminate from it. */
  readonly control: MessagePort;
}

/** Begins the name of each Worker whose requests the main isolate serves. */
const NAME_PREFIX = "lux9 ";

/**
 * Starts a module in a thread of its own. It ends when the Worker that started it fails or is terminated.
 *
 * Deno 2.9 takes every Worker for one that is being debugged. If such a Worker starts another, that one waits for the debugger
 * for 500 ms before it loads its module, and for 500 ms more before its first message. So the main isolate starts them all.
 */
export function startWorker(module: URL | string, name: string): StartedWorker {
  const isServed = (globalThis as { name?: string }).name?.startsWith(NAME_PREFIX);
  return isServed ? new NestedWorker(String(module), name) : startServed(module, name);
}

/** Starts a Worker, and later the Workers that it asks for. */
function startServed(module: URL | string, name: string): Worker {
  leaveRemovedDirectory();
  const worker = new Worker(module, { type: "module", name: NAME_PREFIX + name });
  const nested = new Set<Disposable>();
  const endNested = (): void => nested.forEach((each) => each[Symbol.dispose]());
  worker.addEventListener("message", (event) => {
    const start: NestedStart | undefined = event.data?.nestedStart;
    if (start === undefined) return;
    event.stopImmediatePropagation();
    startNested(start, nested);
  });
  worker.addEventListener("error", endNested);
  worker.terminate = () => {
    endNested();
    Worker.prototype.terminate.call(worker);
  };
  return worker;
}

/** The new Worker is in `running` until it ends. */
function startNested({ module, name, messages, control }: NestedStart, running: Set<Disposable>): void {
  const stack = new DisposableStack();
  running.add(stack);
  stack.defer(() => running.delete(stack));
  stack.defer(() => control.close());
  const fail = (message: string): void => {
    control.postMessage(message);
    stack.dispose();
  };
  control.onmessage = () => stack.dispose();
  try {
    const worker = startServed(new URL("./nested_worker.ts", import.meta.url), name);
    stack.defer(() => worker.terminate());
    worker.onerror = (event) => {
      event.preventDefault();
      fail(event.message);
    };
    worker.postMessage({ module, messages }, [messages]);
  } catch (thrown) {
    fail(String(thrown));
  }
}

/** A Worker as the Worker that asked for it sees it. Their messages do not pass through the main isolate. */
class NestedWorker implements StartedWorker {
  onmessage: StartedWorker["onmessage"] = null;
  onerror: StartedWorker["onerror"] = null;
  onmessageerror: StartedWorker["onmessageerror"] = null;
  readonly #messages = new MessageChannel();
  readonly #control = new MessageChannel();
  #isTerminated = false;

  constructor(module: string, name: string) {
    this.#messages.port1.onmessage = (event) => this.#isTerminated || this.onmessage?.(event);
    this.#messages.port1.onmessageerror = (event) => this.#isTerminated || this.onmessageerror?.(event);
    this.#control.port1.onmessage = ({ data }) => this.#isTerminated || this.#fail(data);
    const start: NestedStart = { module, name, messages: this.#messages.port2, control: this.#control.port2 };
    const scope = self as unknown as WorkerScope<never, { nestedStart: NestedStart }>;
    scope.postMessage({ nestedStart: start }, [start.messages, start.control]);
  }

  postMessage(message: unknown, transfer: Transferable[] = []): void {
    this.#messages.port1.postMessage(message, transfer);
  }

  terminate(): void {
    this.#isTerminated = true;
    this.#control.port1.postMessage("terminate");
    for (const { port1 } of [this.#messages, this.#control]) port1.close();
  }

  #fail(message: string): void {
    const event = new ErrorEvent("error", { message, cancelable: true });
    this.onerror?.(event);
    if (!event.defaultPrevented) throw new Error(message);
  }
}

/**
 * Deno starts neither a Worker nor itself in a working directory that was removed, and a node may run for months after
 * that. No relative path has a meaning there any more, so none is lost by leaving.
 */
export function leaveRemovedDirectory(): void {
  try {
    Deno.cwd();
  } catch {
    Deno.chdir("/");
  }
}

/** `self` in a Worker, with the types of the messages that it receives and sends. */
export interface WorkerScope<Received, Sent> {
  onmessage: ((event: MessageEvent<Received>) => void) | null;
  postMessage(message: Sent, transfer?: Transferable[]): void;
  close(): void;
}
