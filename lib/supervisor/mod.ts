/**
 * Keeps Workers and processes running: it starts them, restarts them after a crash, and remembers why they died.
 * `CallChannel` carries calls between the main isolate and a Worker.
 *
 * @module
 */
export {
  CallChannel,
  type CallChannelOptions,
  type CallMessage,
  invoke,
  type MethodCall,
  type Remote,
} from "./call_channel.ts";
export { Child, children, type Instance, type Run } from "./child.ts";
export { fileClosed, fileOpened, killPoint, supervised } from "./in_worker.ts";
export { type Command, COMMANDS, type State, STOP_MS } from "./step.ts";
export { WorkerThread } from "./worker_thread.ts";
