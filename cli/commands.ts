import type { Command } from "./command_line/command.ts";

/** A command's line in `lux9 --help`. Its options and its action are loaded when it is called. */
export interface CommandRow {
  readonly group: string;
  readonly name: string;
  readonly summary: string;
  load(): Promise<{ define(command: Command): void }>;
}

/** The commands under the headings of `lux9 --help`: name, summary, and the module that exports `define`. */
const GROUPS: Readonly<Record<string, readonly (readonly [string, string, string])[]>> = {
  "Start here": [
    ["init", "set up a node by a few questions", "./init/init.ts"],
    ["up", "run a node", "./node/up_usage.ts"],
    ["status", "show the state of the node", "./node/status.ts"],
    ["mount", "mount the node's tree on a folder", "./mount/mount.ts"],
    ["mesh", "found and manage a mesh of nodes", "./mesh/mesh.ts"],
    ["translator", "write, test and install translators", "./translators/translator.ts"],
  ],
  "Plain requests": [
    ["ask", "say what you want, and get the command for it", "./ask/ask.ts"],
    ["undo", "take back the last plan of ask", "./ask/undo.ts"],
  ],
  "Node": [
    ["down", "stop the node cleanly", "./node/down.ts"],
    ["ps", "list services and Workers, and why they last died", "./node/ps.ts"],
    ["serve", "add a folder of this machine to the tree", "./configuration/serve.ts"],
    ["plan", "show what a configuration would change", "./configuration/plan.ts"],
    ["apply", "change the configuration while the node runs", "./configuration/apply.ts"],
    ["rollback", "go back to an earlier configuration", "./configuration/rollback.ts"],
    ["home", "encrypt, lock and unlock the node's home", "./node/home.ts"],
    ["doctor", "check this machine and the node", "./node/doctor.ts"],
    ["advise", "show what needs attention, and the command for it", "./advice/advise.ts"],
    ["top", "watch nodes, transfers, servers and events live", "./top/top.ts"],
    ["umount", "unmount the node's tree from a folder", "./mount/umount.ts"],
  ],
  "Files": [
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
    ["why", "show the reasons for errors on a path", "./files/why.ts"],
  ],
  "Volumes and history": [
    ["volume", "make, inspect, check and copy volumes", "./volumes/volume.ts"],
    ["history", "list the versions of a file", "./history/history.ts"],
    ["restore", "bring back a deleted file or an earlier version", "./restore/restore.ts"],
    ["snapshot", "make, compare and restore snapshots of volumes", "./history/snapshot.ts"],
    ["folder", "keep an ordinary folder in sync with a volume", "./folders/folder.ts"],
    ["sync", "synchronize the copies of volumes", "./sync/sync.ts"],
    ["vault", "keep encrypted copies of volumes, and restore them", "./vaults/vault.ts"],
    ["conflicts", "list and resolve conflicts between copies", "./conflicts/conflicts.ts"],
  ],
  "Mesh": [
    ["invite", "invite a node into the mesh", "./mesh/invite.ts"],
    ["join", "join a mesh by an invitation", "./mesh/join.ts"],
    ["share", "share a volume with the mesh", "./sharing/share.ts"],
    ["unshare", "stop sharing a volume", "./sharing/unshare.ts"],
    ["subscribe", "keep a copy of a shared volume", "./sharing/subscribe.ts"],
    ["unsubscribe", "stop keeping a copy of a shared volume", "./sharing/unsubscribe.ts"],
    ["link", "keep dotfiles the same on your machines", "./links/link.ts"],
    ["forward", "reach a port through another node", "./net/forward.ts"],
    ["attest", "check what a node runs, by its word or its TPM", "./mesh/attest.ts"],
    ["lock", "run a command on one node at a time", "./agreed/lock.ts"],
    ["once", "run a command at most once in the mesh", "./agreed/once.ts"],
  ],
  "Translators": [
    ["run", "run translators on a file or the standard input, without a node", "./translators/run.ts"],
    ["explain", "show how a file is computed", "./translators/explain.ts"],
  ],
  "Servers": [
    ["server", "write, run and swap file servers", "./hosting/server.ts"],
    ["dev", "show serial lines, meters, sensors and disks as files", "./devices/dev.ts"],
  ],
  "Programs": [
    ["exec", "run a program in a private view of the tree", "./exec/exec.ts"],
    ["cpu", "run a command on another node, with your files", "./cpu/cpu.ts"],
    ["enter", "run a shell or a command in this project's workspace", "./exec/enter.ts"],
  ],
  "Namespace": [
    ["ns", "list the mounts of the node's tree", "./namespace/ns.ts"],
    ["bind", "bind a path of the tree to another path", "./namespace/bind.ts"],
    ["import", "mount a remote 9P tree inside the node's tree", "./namespace/import.ts"],
    ["unmount", "remove a bind or an import", "./namespace/unmount.ts"],
    ["trace", "print the 9P messages between a client and a server", "./trace/trace.ts"],
  ],
  "Web and agents": [
    ["open", "open the node's page in a browser", "./http/open.ts"],
    ["token", "make, list and revoke tokens for HTTP", "./http/token.ts"],
    ["share-link", "make, list and revoke public links to files", "./http/share_link.ts"],
    [
      "certificate",
      "show the mesh's authority for HTTPS, or sign for a node",
      "./http/certificate.ts",
    ],
    ["mcp", "serve the tree to an AI agent, and undo its changes", "./mcp/mcp.ts"],
  ],
  "Access": [
    ["policy", "explain, compare and test policies", "./policies/policy.ts"],
    ["quota", "show and set the limits and priorities of users", "./quotas/quota.ts"],
    ["audit", "check the audit log", "./policies/audit.ts"],
  ],
  "Fleet": [
    ["release", "sign and publish releases of Lux9", "./releases/release.ts"],
    ["update", "update the nodes of a mesh, one at a time", "./update/update.ts"],
    ["registry", "publish and install translators, servers and drivers", "./packages/registry.ts"],
  ],
  "This program": [
    ["image", "build and run a machine that is only Lux9", "./machine/image.ts"],
    ["version", "print the versions of the program and its parts", "./installation/version.ts"],
    ["completions", "print a script that completes commands in a shell", "./completion/completions.ts"],
    ["uninstall", "remove the program, and list what stays", "./installation/uninstall.ts"],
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
