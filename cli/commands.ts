import type { Command } from "./base/command_line/command.ts";

/** A command's line in `lux9 help --all`. Its options and its action are loaded when it is called. */
export interface CommandRow {
  readonly group: string;
  readonly name: string;
  readonly summary: string;
  load(): Promise<{ define(command: Command): void }>;
}

/** The commands by their topic in `lux9 help`: name, summary, and the module that exports `define`. */
const GROUPS: Readonly<Record<string, readonly (readonly [string, string, string])[]>> = {
  files: [
    ["mount", "mount the node's tree on a folder", "./mount/mount.ts"],
    ["umount", "unmount the node's tree from a folder", "./mount/umount.ts"],
    ["open", "open the web UI in a browser", "./http/open.ts"],
    ["serve", "add a folder of this machine to the tree", "./configuration/serve.ts"],
    ["folder", "keep an ordinary folder in sync with a volume", "./folders/folder.ts"],
    ["link", "keep dotfiles the same on your machines", "./links/link.ts"],
    ["ls", "list files", "./files/ls.ts"],
    ["cat", "print files", "./files/cat.ts"],
    ["get", "copy files out of the tree", "./files/get.ts"],
    ["put", "copy files into the tree", "./files/put.ts"],
    ["cp", "copy within the tree", "./files/cp.ts"],
    ["mv", "rename or move", "./files/mv.ts"],
    ["rm", "remove files", "./files/rm.ts"],
    ["mkdir", "make directories", "./files/mkdir.ts"],
    ["stat", "show a file's attributes", "./files/stat.ts"],
    ["search", "find files by words in their names and contents", "./search/search.ts"],
    ["tail", "print the end of a file and follow it", "./files/tail.ts"],
    ["du", "show the space that files, history and snapshots take", "./files/du.ts"],
    ["borrow", "run a command while nobody else opens or changes a path", "./borrows/borrow.ts"],
  ],
  volumes: [
    ["volume", "make, inspect, check and copy volumes", "./volumes/volume.ts"],
    ["history", "list the versions of a file", "./history/history.ts"],
    ["restore", "bring back a deleted file or an earlier version", "./history/restore/restore.ts"],
    ["snapshot", "make, compare and restore snapshots of volumes", "./history/snapshot.ts"],
    ["sync", "synchronize the replicas of volumes", "./volumes/sync/sync.ts"],
    ["vault", "keep encrypted copies of volumes, and restore them", "./vaults/vault.ts"],
    ["conflicts", "list and resolve conflicts between replicas", "./volumes/conflicts/conflicts.ts"],
  ],
  nodes: [
    ["demo", "see three nodes at work, in a temporary folder", "./demo/demo.ts"],
    ["init", "set up a node step by step", "./init/init.ts"],
    ["up", "run a node", "./node/up_usage.ts"],
    ["down", "stop the node cleanly", "./node/down.ts"],
    ["status", "show the state of the node", "./node/status.ts"],
    ["mesh", "found and manage a mesh of nodes", "./mesh/mesh.ts"],
    ["invite", "invite a node into the mesh", "./mesh/invite.ts"],
    ["deploy", "set up nodes of this mesh by ssh", "./deploy/deploy.ts"],
    ["join", "join a mesh with an invitation", "./mesh/join.ts"],
    ["share", "share a volume with the mesh", "./sharing/share.ts"],
    ["unshare", "stop sharing a volume", "./sharing/unshare.ts"],
    ["subscribe", "keep a replica of a shared volume", "./sharing/subscribe.ts"],
    ["unsubscribe", "stop keeping a replica of a shared volume", "./sharing/unsubscribe.ts"],
    ["forward", "reach a port through another node", "./forward/forward.ts"],
  ],
  computing: [
    ["translator", "write, test and install translators", "./translators/translator.ts"],
    ["run", "run translators on a file or the standard input, without a node", "./translators/run.ts"],
    ["compute", "make all outputs below a path now", "./translators/compute.ts"],
    ["explain", "show how a file is computed", "./translators/explain.ts"],
    ["server", "write, run and swap file servers", "./hosting/server.ts"],
    ["dev", "show serial lines, meters, sensors and disks as files", "./hosting/devices/dev.ts"],
  ],
  programs: [
    ["exec", "run a program in a private view of the tree", "./cpu/exec/exec.ts"],
    ["cpu", "run a command on another node, with your files", "./cpu/cpu.ts"],
    ["enter", "run a shell or a command in this project's workspace", "./cpu/exec/enter.ts"],
    ["lock", "run a command on one node at a time", "./agreed/lock.ts"],
    ["once", "run a command at most once in the mesh", "./agreed/once.ts"],
    ["mcp", "serve the tree to an AI agent, and undo its changes", "./http/mcp/mcp.ts"],
  ],
  settings: [
    ["ask", "say what you want, and get the command for it", "./ask/ask.ts"],
    ["undo", "take back the last plan of ask", "./ask/undo.ts"],
    ["plan", "show what a configuration would change", "./configuration/plan.ts"],
    ["apply", "change the configuration while the node runs", "./configuration/apply.ts"],
    ["rollback", "go back to an earlier configuration", "./configuration/rollback.ts"],
    ["ns", "list the mounts of the node's tree", "./namespace/ns.ts"],
    ["bind", "bind a path of the tree to another path", "./namespace/bind.ts"],
    ["import", "mount a remote 9P tree inside the node's tree", "./namespace/import.ts"],
    ["unmount", "remove a bind or an import", "./namespace/unmount.ts"],
    ["completions", "print a script that completes commands in a shell", "./help/completion/completions.ts"],
    ["uninstall", "remove the program, and list what stays", "./installation/uninstall.ts"],
  ],
  access: [
    ["share-link", "make, list and revoke public links to files", "./http/share_link.ts"],
    ["token", "make, list and revoke tokens for HTTP", "./http/token.ts"],
    [
      "certificate",
      "show the mesh's authority for HTTPS, or sign for a node",
      "./http/certificate.ts",
    ],
    ["home", "encrypt, lock and unlock the node's data directory", "./node/home.ts"],
    ["policy", "explain, compare and test policies", "./policies/policy.ts"],
    ["quota", "show and set the limits and priorities of users", "./policies/quotas/quota.ts"],
    ["audit", "check the audit log", "./policies/audit.ts"],
    ["attest", "check what a node runs, by its word or its TPM", "./mesh/attest.ts"],
  ],
  fleet: [
    ["release", "sign and publish releases of Lux9", "./update/releases/release.ts"],
    ["update", "update the nodes of a mesh, one at a time", "./update/update.ts"],
    ["registry", "publish and install translators, servers and drivers", "./packages/registry.ts"],
    ["image", "build and run a machine that is only Lux9", "./machine/image.ts"],
  ],
  debugging: [
    ["doctor", "check this machine and the node", "./node/doctor.ts"],
    ["advise", "show what needs attention, and the command for it", "./advice/advise.ts"],
    ["notify", "test the notifications about problems", "./advice/notify.ts"],
    ["why", "show the reasons for errors on a path", "./files/why.ts"],
    ["top", "watch nodes, transfers, servers and events live", "./advice/top/top.ts"],
    ["ps", "list services and Workers, and why they last died", "./node/ps.ts"],
    ["trace", "print the 9P messages between a client and a server", "./trace/trace.ts"],
    ["version", "print the versions of the program and its parts", "./installation/version.ts"],
  ],
};

export const COMMANDS: readonly CommandRow[] = Object.entries(GROUPS).flatMap(([group, rows]) =>
  rows.map(([name, summary, module]) => ({
    group,
    name,
    summary,
    // At its start Deno reads every module that an `import("…")` spells out, needed or not (docs/design/architecture.md).
    load: () => import(import.meta.resolve(module)),
  }))
);
