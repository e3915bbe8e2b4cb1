import assert from "node:assert/strict";
import { dial, type FileServer, parseAddress, Principals, type RequestContext } from "../../../9p/mod.ts";
import { Namespace } from "../../../namespace/mod.ts";
import { cachedRemote } from "../../../servers/remote/cache/mod.ts";
import { serve, USERS } from "../in_process.ts";
import type { Started } from "../subject.ts";
import { startExported } from "./exported.ts";

/** The same exported tree, as the owner of the other node sees it through its cache. */
export async function startCached(): Promise<Started> {
  const far = await startExported();
  const owner = { name: "nobody", groups: new Set(["nobody"]), standing: "owner" } as const;
  const call: RequestContext = { user: owner, signal: new AbortController().signal };
  const owned = { uid: "nobody", gid: "nobody" };
  const peer = cachedRemote((signal) => dial(parseAddress(far.subject.address), signal), {
    ownRoot: owned,
    principals: new Principals(USERS, USERS),
    onDoubt() {},
  });
  const namespace = new Namespace(owned);
  await namespace.mount(peer.server as FileServer<object>, "/", call, { label: "far" });
  const served = await serve(namespace.server as FileServer<object>, owner);
  return {
    subject: {
      ...far.subject,
      name: "cached",
      address: served.address,
      // Nodes speak 9P2000.L to each other, which lacks the flags of Plan 9.
      features: {
        ...far.subject.features,
        plan9Flags: false,
        strictAddress: served.strictAddress,
        residue: served.residue,
      },
    },
    async close() {
      await served.close();
      await peer.close();
      await far.close();
      assert.deepEqual(far.subject.features.residue!(), []);
    },
  };
}
