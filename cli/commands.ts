import type { Command } from "commander";

/** A command by name; what it does is loaded when it is called. */
export interface CommandRow {
  readonly name: string;
  readonly summary: string;
  load(): Promise<{ define(command: Command): void }>;
}

/** Deno reads every module that an `import("…")` spells out when it starts, needed or not (docs/architecture.md). */
const from = (module: string) => () => import(import.meta.resolve(module));

export const COMMANDS: readonly CommandRow[] = [
  { name: "up", summary: "run a node in the foreground", load: from("./commands/up_usage.ts") },
  { name: "status", summary: "show the state of the node", load: from("./commands/status.ts") },
  { name: "mount", summary: "mount the node's tree on a folder", load: from("./commands/mount.ts") },
  {
    name: "umount",
    summary: "unmount the node's tree from a folder",
    load: from("./commands/umount.ts"),
  },
  { name: "open", summary: "open the node's page in a browser", load: from("./http/open.ts") },
  { name: "token", summary: "make, list and revoke tokens for HTTP", load: from("./http/token.ts") },
  {
    name: "certificate",
    summary: "show the mesh's authority for HTTPS, or sign for a node",
    load: from("./http/certificate.ts"),
  },
  { name: "mcp", summary: "serve the tree to an AI agent, and undo its changes", load: from("./mcp/mcp.ts") },
  { name: "ls", summary: "list files", load: from("./commands/files/ls.ts") },
  { name: "cat", summary: "print files", load: from("./commands/files/cat.ts") },
  { name: "get", summary: "copy files out of the tree", load: from("./commands/files/get.ts") },
  { name: "put", summary: "copy files into the tree", load: from("./commands/files/put.ts") },
  { name: "cp", summary: "copy within the tree", load: from("./commands/files/cp.ts") },
  { name: "mv", summary: "rename or move", load: from("./commands/files/mv.ts") },
  { name: "rm", summary: "remove files", load: from("./commands/files/rm.ts") },
  { name: "mkdir", summary: "make directories", load: from("./commands/files/mkdir.ts") },
  { name: "stat", summary: "show a file's attributes", load: from("./commands/files/stat.ts") },
  {
    name: "tail",
    summary: "print the end of a file and follow it",
    load: from("./commands/files/tail.ts"),
  },
  {
    name: "why",
    summary: "show the reasons for errors on a path",
    load: from("./commands/why.ts"),
  },
  {
    name: "du",
    summary: "show the space that files, history and snapshots take",
    load: from("./commands/du.ts"),
  },
  { name: "policy", summary: "explain, compare and test policies", load: from("./policy/policy.ts") },
  { name: "audit", summary: "check the audit log", load: from("./policy/audit.ts") },
  {
    name: "bind",
    summary: "bind a path of the tree to another path",
    load: from("./commands/bind.ts"),
  },
  {
    name: "import",
    summary: "mount a remote 9P tree inside the node's tree",
    load: from("./commands/import.ts"),
  },
  { name: "unmount", summary: "remove a bind or an import", load: from("./commands/unmount.ts") },
  { name: "ns", summary: "list the mounts of the node's tree", load: from("./commands/ns.ts") },
  {
    name: "trace",
    summary: "print the 9P messages between a client and a server",
    load: from("./commands/trace.ts"),
  },
  {
    name: "run",
    summary: "run translators on a file or the standard input, without a node",
    load: from("./commands/run.ts"),
  },
  {
    name: "explain",
    summary: "show how a file is computed",
    load: from("./commands/explain.ts"),
  },
  {
    name: "translator",
    summary: "write, test and install translators",
    load: from("./commands/translator.ts"),
  },
  { name: "history", summary: "list the versions of a file", load: from("./commands/history.ts") },
  {
    name: "snapshot",
    summary: "make, compare and restore snapshots of volumes",
    load: from("./commands/snapshot.ts"),
  },
  {
    name: "volume",
    summary: "make, inspect, check and copy volumes",
    load: from("./commands/volume.ts"),
  },
  {
    name: "sync",
    summary: "synchronize the copies of volumes",
    load: from("./commands/sync.ts"),
  },
  {
    name: "conflicts",
    summary: "list and resolve conflicts between copies",
    load: from("./commands/conflicts.ts"),
  },
  { name: "mesh", summary: "found and manage a mesh of nodes", load: from("./commands/mesh.ts") },
  { name: "invite", summary: "invite a node into the mesh", load: from("./commands/sharing/invite.ts") },
  { name: "join", summary: "join a mesh by an invitation", load: from("./commands/sharing/join.ts") },
  { name: "share", summary: "share a volume with the mesh", load: from("./commands/sharing/share.ts") },
  { name: "unshare", summary: "stop sharing a volume", load: from("./commands/sharing/unshare.ts") },
  {
    name: "subscribe",
    summary: "keep a copy of a shared volume",
    load: from("./commands/sharing/subscribe.ts"),
  },
  {
    name: "unsubscribe",
    summary: "stop keeping a copy of a shared volume",
    load: from("./commands/sharing/unsubscribe.ts"),
  },
  {
    name: "lock",
    summary: "run a command on one node at a time",
    load: from("./commands/agreed/lock.ts"),
  },
  {
    name: "once",
    summary: "run a command at most once in the mesh",
    load: from("./commands/agreed/once.ts"),
  },
  { name: "doctor", summary: "check this machine and the node", load: from("./commands/doctor.ts") },
  {
    name: "version",
    summary: "print the versions of the program and its parts",
    load: from("./commands/version.ts"),
  },
  {
    name: "completions",
    summary: "print a script that completes commands in a shell",
    load: from("./commands/completions.ts"),
  },
  {
    name: "uninstall",
    summary: "remove the program, and list what stays",
    load: from("./install/uninstall.ts"),
  },
];
