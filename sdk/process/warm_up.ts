import { Client, Tree } from "../../9p/mod.ts";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import type { Pages } from "../../lib/pages/page.ts";
import { files } from "../mod.ts";
import type { Loaded } from "./load_server.ts";
import { serve } from "./serve.ts";

/** By `--expose-gc` in `denoCommand`. */
declare function gc(options: { type: "minor" }): void;

/** With a pool, the two ends agree on the dialect of the real connection, whose codec is compiled message by message. */
const NO_PAGES: Pages = {
  take: () => undefined,
  accept() {
    throw new Error("No page was taken");
  },
};

/**
 * Serves a few requests from a stand-in. V8 compiles a function at its first call, which would otherwise be while the clients of
 * a swap or a crash wait. The server's own code is not run.
 */
export async function warmUp({ order }: Loaded): Promise<void> {
  const server = files({ file: { read: () => "text", write() {} } });
  const [near, far] = duplexPair().map((end) => Object.assign(end, { pages: NO_PAGES }));
  const served = serve({ order, module: { default: server } }, server, far);
  {
    await using tree = await Tree.attach(await Client.start(near), {
      uname: order.owner.name,
      nUname: order.owner.uid,
    });
    await tree.stat("/file");
    await tree.writeFile("/file", await tree.readFile("/file"));
    await tree.root.identity();
  }
  await served.stop();
  // Loading has filled the young generation, whose next collection takes milliseconds. The second one empties it.
  gc({ type: "minor" });
  gc({ type: "minor" });
}
