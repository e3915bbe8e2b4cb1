import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { createInvitation, USES_MAX } from "../../faces/client/invitation/mod.ts";
import { numberWithin, secondsOf } from "../base/command_line/option_values.ts";
import { meshStatusOf } from "../../services/jobs/mesh/order_mesh.ts";
import { Exit } from "../base/exit.ts";
import { withMesh } from "./with_mesh.ts";
import { withVaultWarnings } from "./with_vault_warnings.ts";
import { momentText } from "../base/text/field_text.ts";
import { note, print, printJson } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import { DRY_RUN, dryRunNeeds, would } from "../base/command_line/dry_run.ts";
import { checkAdmin } from "./check_admin.ts";
import { announceLosses } from "../../services/jobs/announce_losses.ts";
import {
  cancelInvitation,
  invitationsEndingWith,
  listInvitations,
  reportCancelled,
} from "./open_invitations.ts";
import { warnAfterRevocation, warnBeforeRevocation } from "./revocation_warnings.ts";
import { confirmHistory } from "../../services/jobs/sharing/confirm_history.ts";
import { findShare } from "../../lib/text/mesh_names.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectOptions {
  role?: "admin" | "member" | "reader" | "relay" | "vault";
  expires: number;
  uses: number;
  replace?: string;
  only?: string;
  withHistory?: boolean;
  list?: boolean;
  cancel?: string;
  json?: boolean;
}

const HOUR_SEC = 3600;
const TERMS = ["role", "expires", "uses", "replace", "only"];

export function define(command: Command): void {
  withConnectOptions(command)
    .addOption(
      new Option("--role <role>", "what the new node may do (default: member)")
        .choices(["admin", "member", "reader", "relay", "vault"]),
    )
    .option(
      "--expires <time>",
      "when the invitation expires, such as 30m or 7d (default: 1h)",
      secondsOf,
      HOUR_SEC,
    )
    .option("--uses <count>", "how many nodes may join with it", numberWithin(1, USES_MAX), 1)
    .option("--replace <node>", "remove this node, and give its name to the new one")
    .option("--only <volume>", "admit a guest, who gets this shared volume and nothing else")
    .option("--with-history", "with --only: the guest may read deleted and ignored files")
    .addOption(new Option("--list", "show the open invitations").conflicts([...TERMS, "cancel"]))
    .addOption(new Option("--cancel <id>", "end an open invitation").conflicts(TERMS))
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Prints an invitation for lux9 join. Anybody who has it can join, so send it
privately. An admin may invite and remove nodes; a member changes and
shares volumes; a reader only reads; a relay connects others and gets no files.
A vault is a relay that also stores volumes, encrypted: see lux9 help vault.

A member or reader can subscribe to every volume that is shared without --with.
With --replace, the new node keeps a role that is lower than member.
For another person, use --only; with --role reader, that guest cannot write.
A guest gets the volume's history. If that has deleted or ignored files, they
are listed, and a terminal asks first. A script needs --with-history.
The first --only or --cancel in a mesh needs every member to have been online.

Examples:
  lux9 invite
  lux9 invite --role reader --expires 7d --uses 3
  lux9 invite --replace beta
  lux9 invite --only photos
  lux9 invite --list
  lux9 invite | ssh gamma lux9 join -`)
    .action(invite);
}

async function invite(
  { role: named, expires, uses, replace, only, withHistory, list, cancel, json, ...options }: Options,
): Promise<void> {
  if (withHistory && only === undefined) {
    throw new Exit("usage", "--with-history is for a guest: add --only VOLUME");
  }
  dryRunNeeds("--replace", replace !== undefined, options);
  if (list) return await withMesh(options, (tree) => listInvitations(tree, json));
  if (cancel !== undefined) return await withMesh(options, (tree) => cancelInvitation(tree, cancel, json));
  if (options.dryRun) {
    await checkAdmin(options, [replace!], false, true);
    await withMesh(options, (tree) => warnBeforeRevocation(tree, replace!));
    await withMesh(
      options,
      (tree) => announceLosses(TERMINAL, tree, { kind: "mesh", words: ["revoke", replace!] }),
    );
    return would([`remove ${replace} from the mesh, and invite a node to take its name`], json);
  }
  const until = Math.floor(Date.now() / 1000) + Math.ceil(expires);
  let role: string = named ?? "member";
  const line = await withMesh(options, async (tree) => {
    const inviter = await meshStatusOf(tree);
    const former = [...inviter.members, ...inviter.removed ?? []].find(({ name }) => name === replace);
    const keepsRole = named === undefined && former !== undefined &&
      !["admin", "member"].includes(former.role);
    if (keepsRole) role = former.role;
    if (only !== undefined && !withHistory) {
      await confirmHistory(TERMINAL, tree, findShare(inviter.volumes, only).here?.name);
    }
    if (replace !== undefined) await warnBeforeRevocation(tree, replace);
    const line = await withVaultWarnings(
      tree,
      replace === undefined ? undefined : ["revoke", replace],
      () =>
        createInvitation(tree, inviter, { role: keepsRole ? undefined : role, until, uses, replace, only }),
    );
    if (replace !== undefined) {
      const isRevoked = inviter.members.some(({ name }) => name === replace);
      if (isRevoked) {
        note(
          `${replace} is removed from the mesh now. The node that joins with this invitation takes its name`,
        );
        reportCancelled(invitationsEndingWith(inviter, replace));
      }
      await warnAfterRevocation(tree, replace, { isReplaced: true });
    }
    if (inviter.forward !== undefined) {
      const networks = `this local network${inviter.yggdrasil === undefined ? "" : " and over Yggdrasil"}`;
      note(`The invitation works in ${networks}. For other networks, see lux9 mesh netcheck`);
    }
    return line;
  });
  if (only !== undefined) {
    note(
      `The guest gets the volume ${only} with its history, and no other files. ` +
        "The names and addresses of all nodes, and the names of all shares, stay visible to it",
    );
  }
  if (role === "vault") note("When it has joined, lux9 vault add VOLUME NODE stores a volume there");
  if (json) {
    return printJson({ invitation: line, role, only, uses, expires: new Date(until * 1000).toISOString() });
  }
  if (!Deno.stdout.isTerminal()) return print(line);
  const { renderUnicodeCompact } = await import("uqr");
  // Capital letters make a smaller picture, and mean the same.
  print(renderUnicodeCompact(line.toUpperCase(), { border: 2 }));
  print(
    `\nFor ${counted(uses, "node")}, until ${
      momentText(new Date(until * 1000).toISOString())
    }. On the new machine:\n`,
  );
  print(`lux9 join ${line}`);
}
