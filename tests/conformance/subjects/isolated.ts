import { hostingNode } from "../../../services/hosting/testing/hosting.ts";
import { serve } from "../in_process.ts";
import { ALL } from "../rule.ts";
import type { Started } from "../subject.ts";
import { serveFolder } from "./host.ts";

/** A node's mount with `isolated: true`. */
export async function startIsolated(kind: "host" | "mem"): Promise<Started> {
  const folder = await serveFolder();
  const source = kind === "host" ? `host: ${folder.path}` : "mem: {}";
  const node = await hostingNode(`mounts: [{at: /it, ${source}, isolated: true}]`);
  await node.order("start", `${kind}-it`);
  const served = await serve(node.tree.server);
  const ofMem = { blocking: undefined, plan9Flags: true, xattrs: true, devices: true };
  return {
    subject: {
      name: `isolated ${kind}`,
      address: served.address,
      aname: "/it",
      dialects: ALL,
      uname: "root",
      uid: 0,
      writable: true,
      features: {
        ...folder.features,
        // A confined process makes no device.
        ...kind === "mem" ? ofMem : { devices: false },
        strictAddress: served.strictAddress,
        residue: served.residue,
        permissions: true,
      },
    },
    async close() {
      await served.close();
      await node[Symbol.asyncDispose]();
      await folder.close();
    },
  };
}
