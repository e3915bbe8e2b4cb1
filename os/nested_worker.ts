/** The first module of a Worker that another Worker has asked for. It connects `self` to that Worker, and loads the real module. */
import type { NestedStart, WorkerScope } from "./start_worker.ts";

type Start = Pick<NestedStart, "module" | "messages">;

const scope = self as unknown as WorkerScope<Start, unknown>;

// Not `onmessage`: its first use fixes its place among the listeners, and the module may need one that comes before it.
addEventListener("message", (event) => load((event as MessageEvent<Start>).data), { once: true });

async function load({ module, messages }: Start): Promise<void> {
  const toMain = scope.postMessage.bind(scope);
  scope.postMessage = (message, transfer = []) => {
    if ((message as { nestedStart?: NestedStart } | undefined)?.nestedStart) toMain(message, transfer);
    else messages.postMessage(message, transfer);
  };
  await import(module);
  // Messages have waited in the port until now.
  messages.onmessage = ({ data }) => dispatchEvent(new MessageEvent("message", { data }));
}
