/** The Worker of `call_channel_test.ts`. */
import { NineError, type WorkerScope } from "../../../os/mod.ts";
import { CallChannel, type CallMessage, invoke, supervised } from "../mod.ts";

supervised();

const scope = self as unknown as WorkerScope<CallMessage, CallMessage>;
let lastEchoed: Uint8Array | undefined;

const methods = {
  addToBase: async (value: number): Promise<number> => value + await main.base(),
  echo: (bytes: Uint8Array): Uint8Array => lastEchoed = bytes,
  lastEchoedLength: (): number | undefined => lastEchoed?.length,
  refuse(): void {
    throw new NineError("ENOSPC", "The disk is full");
  },
  async failInMain(): Promise<void> {
    using _file = { [Symbol.dispose]: () => methods.refuse() };
    await main.fail();
  },
  readDirectory: (): Promise<string> => Deno.readTextFile("/"),
  returnFunction: (_argument?: unknown): unknown => Math.max,
  awaitCancel: (result: string, signal: AbortSignal): Promise<string> =>
    new Promise((resolve) => signal.addEventListener("abort", () => resolve(result))),
  hang: (): Promise<void> => new Promise(() => {}),
};

export type WorkerCalls = typeof methods;

const channel = new CallChannel({
  post: (message, transfer) => scope.postMessage(message, transfer),
  serve: (call) => invoke(methods, call),
  resultTransfers: (value) => value instanceof Uint8Array ? [value.buffer as ArrayBuffer] : [],
});
const main = channel.remote<{ base(): number; fail(): void }>();
scope.onmessage = ({ data }) => channel.receive(data);
