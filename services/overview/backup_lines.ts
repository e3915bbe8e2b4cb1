import type { Finding } from "../../faces/client/advice/mod.ts";
import { ignoredByInnerText } from "../folders/ignored_by_inner_text.ts";
import { lostFolderCommands } from "../folders/lost_folder_text.ts";
import type { FolderRow } from "../folders/settings.ts";
import type { Facts } from "./facts.ts";
import { commandOf, type Line } from "./line.ts";

/** The files that no vault of this node has. Only a volume's single copy is an alarm, unless its finding is muted. */
export function backupLines(facts: Facts): Line[] {
  const { health, advice, mesh, vaults = [], folders = [], served = [], unmounted = [], servers = [] } =
    facts;
  const line = (name: string, text: string): Line => ({ kind: "backup", name, level: "ok", text });
  // The vault that takes evicted contents is a backup too, if a synced folder still has them.
  const isInFolders = (name: string) =>
    health?.volumes.find((volume) => volume.name === name)?.hasAllInFolders;
  const hasNoVault = (name: string) =>
    !vaults.some(({ volume, takesEvicted, sameAs }) =>
      volume === name && !sameAs && (!takesEvicted || isInFolders(name))
    );
  const isUnsynced = (path: string) => !folders.some(({ folder }) => `${path}/`.startsWith(`${folder}/`));
  const written = new Set(servers.flatMap(({ writtenPaths }) => writtenPaths)).difference(new Set(served));
  const volumes = health?.volumes.filter(({ name, names }) => names > 0 && hasNoVault(name)) ?? [];
  return [
    ...volumes.map(({ name, at, otherCopies, cache }): Line => {
      const finding = advice?.findings.find(({ id }) => id === `only-copy:${name}`);
      const inside = folders.filter(({ path }) => at.some((place) => `${path}/`.startsWith(`${place}/`)));
      const state = cache?.vault
        ? otherCopies < 2
          ? `not backed up: ${cache.vault} may have the only copy of its contents`
          : "has a copy elsewhere, but no second vault here"
        : otherCopies === 0
        ? "not backed up: no vault, and no second copy that is known to be complete"
        : finding
        ? "not backed up: no vault, and only one copy is complete"
        : "has a copy elsewhere, but no vault here";
      const holds = inside.length > 0 ? `; it holds ${inside.map(({ folder }) => folder).join(", ")}` : "";
      return {
        ...line(name, state + holds),
        ...finding && { finding: finding.id },
        level: finding ? "attention" : "ok",
        // A share would publish the volume, and take a further step on another node.
        command: finding && finding.remedy.argv[1] !== "share"
          ? remedyText(finding)
          : `${commandOf("vault", "add", name, "DIR")} # ${DIR_HINT}`,
      };
    }),
    ...unmounted.filter((name) => hasNoVault(name) && !mesh?.volumes.some(({ here }) => here?.name === name))
      .map((name) => line(name, "is not mounted, and has no vault")),
    ...lostFolderLines(facts),
    ...folders.flatMap((row) => ignoredLines(row, facts)),
    ...served.filter(isUnsynced)
      .map((name) => line(name, "not backed up: Lux9 only serves this folder, and keeps no copy")),
    ...[...written].filter(isUnsynced).map((name): Line => ({
      ...line(name, "not backed up: a server may write here, and Lux9 keeps no copy"),
      data: "server-files",
    })),
    ...servers.filter(({ hasState }) => hasState).map(({ name }): Line => ({
      ...line(`server ${name}`, "not backed up: vaults do not hold a server's state, so export it regularly"),
      data: "server-state",
      command: `${commandOf("server", "export", name, "FILE")} # FILE: in a folder that is backed up`,
    })),
  ];
}

/** The folders whose backups get no more changes. Nothing else would notice, since their volumes and vaults agree. */
function lostFolderLines({ vaults = [] }: Facts): Line[] {
  const lost = new Map(vaults.flatMap(({ lostFolders = [] }) => lostFolders).map((one) => [one.folder, one]));
  return Array.from(lost.values(), (one) => {
    const { mend, retire } = lostFolderCommands(one);
    return {
      kind: "backup",
      name: one.folder,
      level: "attention",
      data: "lost-folder",
      text: `not backed up any more: it no longer sends its changes to ${one.path}. ` +
        `Accept that with ${retire}, or continue the backup with this command`,
      command: mend,
    };
  });
}

/** The files that a backup folder lacks only because of the ignore rules of a synced folder in it. */
function ignoredLines(
  { folder, path, ignoredByInner = [] }: FolderRow,
  { health, vaults = [] }: Facts,
): Line[] {
  if (ignoredByInner.length === 0) return [];
  const volumes = health?.volumes.filter(({ at }) => at.some((place) => `${path}/`.startsWith(`${place}/`)));
  const row = vaults.find(({ volume, sameAs }) => !sameAs && volumes?.some(({ name }) => name === volume));
  // Without a vault, the line of its volume names the whole folder.
  if (row === undefined) return [];
  return ignoredByInner.map((names) => {
    const { text, command } = ignoredByInnerText(folder, row.vault, names);
    return {
      kind: "backup",
      name: `ignored files in ${folder}/${names.dir}`,
      level: "ok",
      data: "ignored-files",
      text: `not backed up: ${text}. Leave them out with --exclude, or include them with this command`,
      command,
    };
  });
}

const DIR_HINT = "DIR: a folder on another disk";

/** A finding's command as one line for a shell. */
export function remedyText({ remedy: { argv, command, on } }: Finding): string {
  if (on) return `${command} # on ${on}`;
  return argv[1] === "vault" && argv.includes("DIR") ? `${command} # ${DIR_HINT}` : command;
}
