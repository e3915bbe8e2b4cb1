/** The Worker that reads the restore points of one volume. */
import { CallChannel, type CallMessage, invoke } from "../../../lib/supervisor/mod.ts";
import type { WorkerScope } from "../../../os/mod.ts";
import { bufferOf } from "../job/buffer_of.ts";
import type { PointsHost } from "./messages.ts";
import { PointReader } from "./point_reader.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<CallMessage, CallMessage>;
const channel: CallChannel = new CallChannel({
  post: (message, transfer) => scope.postMessage(message, transfer),
  serve: (call) => invoke(reader, call),
  resultTransfers: bufferOf,
});
const reader = new PointReader(channel.remote<PointsHost>());

scope.onmessage = ({ data }) => channel.receive(data);
