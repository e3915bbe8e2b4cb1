import { type FileServer, Principals, type RequestContext } from "../../../9p/mod.ts";
import { Namespace } from "../../../namespace/mod.ts";
import { exportedTree } from "../../../mesh/remote_trees/exports/exported_tree.ts";
import { Exports } from "../../../mesh/remote_trees/exports/exports.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { serve, USERS } from "../in_process.ts";
import { PROBES, withProbes } from "../probes.ts";
import { ALL } from "../rule.ts";
import type { Started } from "../subject.ts";
import { PeerLeases } from "../../../mesh/remote_trees/mounts/leases/peer_leases.ts";

type Server = FileServer<object, unknown>;
type Node = Parameters<Namespace["path"]>[0];

/** A tree in memory at /files, as the node beta sees it that may write there. */
export async function startExported(): Promise<Started> {
  const owner = { name: "root", groups: new Set(["root"]), standing: "owner" } as const;
  const call: RequestContext = { user: owner, signal: new AbortController().signal };
  const owned = { uid: "root", gid: "root" };
  const namespace = new Namespace(owned);
  const files = withProbes(mem(owned) as unknown as Server);
  await namespace.mount(files, "/files", call, { label: "mem", isExportable: true, isExclusive: true });
  const tree = namespace.server as Server;
  const server = exportedTree(tree, {
    stored: { walk: tree.walk, list: tree.list! },
    isComputed: () => false,
    path: (node) => namespace.path(node as Node),
    check: (node, action, call) => namespace.check(node as Node, action, call),
    maySwitch: (dir, name) => namespace.maySwitch(dir as Node, name),
    owner,
    principals: new Principals(USERS, USERS),
  });
  const exports = new Exports([{ path: "/files", to: ["beta"], write: true, compute: false }]);
  const served = await serve(
    server,
    exports.user("beta"),
    (session) => new PeerLeases(session, { namespace, call }, exports),
  );
  return {
    subject: {
      name: "exported",
      address: served.address,
      aname: "/files",
      dialects: ALL,
      uname: "beta",
      uid: 65534,
      writable: true,
      features: {
        blocking: { path: PROBES.blocks, access: "r" },
        deafFile: PROBES.deaf,
        controlFile: PROBES.control,
        unsyncableFile: PROBES.unsyncable,
        strictAddress: served.strictAddress,
        plan9Flags: true,
        xattrs: true,
        symlinks: true,
        hardLinks: true,
        fifos: true,
        noAuth: true,
        noSetuid: true,
        residue: served.residue,
      },
    },
    close: served.close,
  };
}
