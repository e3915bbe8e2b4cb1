/** The first module of a Worker that another Worker has asked for. It connects `self` to that Worker, and loads the real module. */
import type { NestedStart, WorkerScope } from "./start_worker.ts";

const scope = self as unknown as WorkerScope<Pick<NestedStart, "module" | "messages">, unknown>;

scope.onmessage = async ({ data: { module, messages } }) => {
  scope.onmessage = null;
  const toMain = scope.postMessage.bind(scope);
  scope.postMessage = (message, transfer = []) => {
    if ((message as { nestedStart?: NestedStart } | undefined)?.nestedStart) toMain(message, transfer);
    else messages.postMessage(message, transfer);
  };
  await import(module);
  // Messages have waited in the port until now.
  messages.onmessage = ({ data }) => dispatchEvent(new MessageEvent("message", { data }));
};
