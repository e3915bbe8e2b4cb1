import type { Command } from "../base/command_line/command.ts";
import { addSubcommands, type SubcommandRow } from "../base/command_line/subcommands.ts";
import { defineAllow, defineAllowed, defineDeny } from "./subcommands/allow.ts";
import { defineDag } from "./subcommands/dag.ts";
import { defineInit } from "./subcommands/init.ts";
import { defineLeave } from "./subcommands/leave.ts";
import { defineNetcheck } from "./subcommands/netcheck.ts";
import { definePause, defineResume } from "./subcommands/pause.ts";
import { definePeers } from "./subcommands/peers.ts";
import { definePing } from "./subcommands/ping.ts";
import { defineRename } from "./subcommands/rename.ts";
import { defineRevoke } from "./subcommands/revoke.ts";
import { defineRole } from "./subcommands/role.ts";
import { defineStatus } from "./subcommands/status.ts";
import { defineVoters } from "./subcommands/voters.ts";

const COMMANDS: readonly SubcommandRow[] = [
  ["init", "create a mesh with this node", defineInit],
  ["status", "show the mesh, its nodes and its volumes", defineStatus],
  ["peers", "list the other nodes and how they are reached", definePeers],
  ["ping", "measure how long a node takes to answer", definePing],
  ["netcheck", "check whether other nodes can reach this one", defineNetcheck],
  ["allow", "let a node use files, network, processor or devices", defineAllow],
  ["allowed", "list what other nodes may use of this one", defineAllowed],
  ["deny", "take back what a node was allowed", defineDeny],
  ["pause", "disconnect from the other nodes, or pause one volume", definePause],
  ["resume", "connect again after a pause", defineResume],
  ["revoke", "remove a node from the mesh", defineRevoke],
  ["rename", "give a node another name", defineRename],
  ["role", "change what a node may do", defineRole],
  ["voters", "list or change the nodes that make /agreed final", defineVoters],
  ["dag", "show the blocks that order /agreed", defineDag],
  ["leave", "take this node out of the mesh", defineLeave],
];

export function define(command: Command): void {
  command.details(`
The nodes of a mesh find each other, mount each other at /n/NODE and keep
shared volumes the same.

Examples:
  lux9 mesh init lab             on the first machine
  lux9 invite                    prints a line for lux9 join
  lux9 share notes               then: lux9 subscribe notes
  lux9 mesh status`);
  addSubcommands(command, COMMANDS);
}
