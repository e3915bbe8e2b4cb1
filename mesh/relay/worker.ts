/** The relay Worker's entry: it serves the main isolate's requests with one libp2p node. */
import { surviveAbandonedPromises, type WorkerScope } from "../../os/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { supervised } from "../../supervisor/mod.ts";
import { Libp2pNode } from "./libp2p_node.ts";
import type { FromWorker, ToWorker } from "./messages.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<ToWorker, FromWorker>;

supervised();
surviveAbandonedPromises();

let node: Promise<Libp2pNode> | undefined;

scope.onmessage = ({ data }) => {
  if (data.type === "start") {
    node = Libp2pNode.start(
      data.secret,
      (key, port) => scope.postMessage({ type: "incoming", key, port }, [port]),
    );
    // A failure ends the Worker, and the supervisor starts another one.
    node.then(() => scope.postMessage({ type: "ready" }), reportError);
    return;
  }
  obey(data).catch((thrown) => {
    if (data.type === "carry") data.port.postMessage(null);
    else scope.postMessage({ type: "failed", id: data.id, reason: reasonOf(thrown) });
  });
};

async function obey(message: Exclude<ToWorker, { type: "start" }>): Promise<void> {
  const libp2p = await node!;
  if (message.type === "carry") return await libp2p.carry(message.key, message.isDialler, message.port);
  if (message.type === "reserve") {
    await libp2p.reserve(message.relay);
    return scope.postMessage({ type: "done", id: message.id });
  }
  const port = await libp2p.connect(message.relay, message.key);
  scope.postMessage({ type: "done", id: message.id, port }, [port]);
}
