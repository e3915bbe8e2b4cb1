/** The entry point of a TypeScript server's process. It loads the runtime, and then obeys the node's orders. */
import "../mod.ts";
import { DescriptorStream } from "../../lib/io/descriptor_stream.ts";
import { mapPages } from "../../lib/supervisor/pages/mod.ts";
import { ControlChannel, FD, type Order, type Report } from "../control/mod.ts";
import { describeFault, logFault } from "./fault.ts";
import { type Loaded, loadModule, makeServer } from "./load_server.ts";
import { serve, type Served } from "./serve.ts";
import { keepHeapTrimmed } from "./keep_heap_trimmed.ts";

const channel = new ControlChannel<Order, Report>(new DescriptorStream(FD.control), (json) => json as Order);
// Before the module is loaded, which may end the permission for FFI. Mapping pages and adopting a socket need that.
const duplex = Object.assign(new DescriptorStream(FD.served), { pages: mapPages(FD.pages) });
const treeStream = new DescriptorStream(FD.tree);
let loading: Promise<Loaded> | undefined;
let served: Served | undefined;
let handOver: typeof import("./hand_over.ts") | undefined;

addEventListener("error", (event) => {
  event.preventDefault();
  void fail(event.error);
});
addEventListener("unhandledrejection", (event) => {
  event.preventDefault();
  void fail(event.reason);
});

void channel.send({ kind: "started" });
// Orders are not awaited: a module that never finishes loading must not keep the process alive after the node has gone.
for await (const { message, data } of channel.messages()) obey(message, data).catch(fail);
Deno.exit(0);

async function obey(order: Order, data: Uint8Array): Promise<void> {
  switch (order.kind) {
    case "load":
      await (loading = loadModule(order));
      keepHeapTrimmed();
      return await channel.send({ kind: "loaded" });
    case "start": {
      // A failure to load is reported once, by `load`.
      const loaded = await loading!.catch(() => undefined);
      if (loaded === undefined) return;
      const server = await makeServer(loaded, treeStream, (report) => void channel.send(report));
      served = serve(loaded, server, duplex);
      return await channel.send({ kind: "serving" });
    }
    case "configure":
      try {
        await served!.module.configure?.(order.options);
      } catch (thrown) {
        logFault(thrown, "configure: ");
        return await channel.send({ kind: "configured", failure: describeFault(thrown) });
      }
      return await channel.send({ kind: "configured" });
    case "prepare":
      handOver = await import(import.meta.resolve("./hand_over.ts"));
      await handOver!.prepare(served ? undefined : await loading);
      return await channel.send({ kind: "prepared" });
    case "save":
      return await handOver!.save(served!, channel);
    case "restore":
      handOver!.receive(data);
      if (!order.isLast) return;
      await handOver!.restore(served!, order.mayDrop);
      return await channel.send({ kind: "restored" });
    case "adopt":
      await handOver!.adopt(served!, data);
      return await channel.send({ kind: "adopted" });
    case "stop":
      await served?.stop();
      return Deno.exit(0);
  }
}

async function fail(thrown: unknown): Promise<never> {
  logFault(thrown);
  await channel.send({ kind: "failed", reason: describeFault(thrown) });
  Deno.exit(1);
}
