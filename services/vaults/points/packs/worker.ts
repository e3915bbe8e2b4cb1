/** A Worker of `PackWorkers`. */
import { CallChannel, type CallMessage, invoke } from "../../../../lib/supervisor/mod.ts";
import type { WorkerScope } from "../../../../os/mod.ts";
import { writePack } from "./write_pack.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<CallMessage, CallMessage>;
const channel = new CallChannel({
  post: (message, transfer) => scope.postMessage(message, transfer),
  serve: (call) => invoke({ writePack }, call),
});
scope.onmessage = ({ data }) => channel.receive(data);
