/** A form as a command and as a title. Neither has a bucket's keys or a paper key. */
import type { SetupForm } from "../../faces/setup/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { newVolumeNameOf } from "../jobs/folders/volume_name.ts";

export type Form<Kind> = Extract<SetupForm, { kind: Kind }>;

/** The line for a POSIX shell that does the same as the form. Without a form, it is `lux9 open`. */
export function commandOf(form: SetupForm | undefined, home?: string): string {
  const commands = form ? commandsOf(form) : [["open"]];
  return commands.map((words) => lineOf([...words, ...flags({ home: homeOption(home) })])).join(" && ");
}

function commandsOf(form: SetupForm): string[][] {
  switch (form.kind) {
    case "folder": {
      const name = form.as ?? newVolumeNameOf(form.folder);
      return [
        ["volume", "create", name],
        [
          "folder",
          "add",
          form.folder,
          `/vol/${name}`,
          ...flags({ "send-only": form.sendOnly, thin: form.thin }),
        ],
      ];
    }
    case "backup": {
      const options = flags({
        "single-writer": form.singleWriter,
        "same-disk": form.sameDisk,
        "exclude-caches": form.excludeCaches,
        thin: form.thin,
        key: form.paperKey && "-",
      });
      const excluded = form.exclude?.map((pattern) => `--exclude=${pattern}`) ?? [];
      return [["vault", "add", form.source, ...vaultWords(form), ...excluded, ...options]];
    }
    case "create":
      return [["mesh", "init", form.mesh, "--name", form.name]];
    case "join":
      return [["join", form.invitation, "--name", form.name]];
    case "share": {
      const { source, readOnly, as, thin } = form;
      const options = flags({
        sync: isPath(source),
        with: form.with?.join(","),
        "read-only": readOnly,
        "no-read-only": readOnly === false || form.writable,
        as,
        thin,
      });
      return [["share", source, ...options]];
    }
    case "accept": {
      const { volume, folder, receiveOnly, as, thin } = form;
      return [["subscribe", volume, ...flags({ sync: folder, "receive-only": receiveOnly, as, thin })]];
    }
    case "remove-folder":
      return [["folder", "rm", form.folder]];
    case "remove-backup":
      return [["vault", "rm", ...backupWords(form)]];
    case "delete-volume":
      return [["unmount", `/vol/${form.volume}`], ["volume", "rm", form.volume, "--yes"]];
    case "check-backup": {
      const [volume, vault] = backupWords(form);
      return [...form.repair ? [["vault", "sync", volume, "--heal"]] : [], ["vault", "check", volume, vault]];
    }
  }
}

/** For the sheet with the paper key, which is read on another machine. It needs no node there, and gives ordinary files. */
export function restoreCommand(form: Form<"backup">): string {
  return lineOf(["vault", "restore", ...vaultWords(form), "--to", "~/restored"]);
}

export function titleOf(form: SetupForm): string {
  switch (form.kind) {
    case "folder":
      return `Add ${form.folder}`;
    case "backup":
      return `Back up ${form.source} to ${form.vault}`;
    case "create":
      return `Create the mesh ${form.mesh}`;
    case "join":
      return `Join a mesh as ${form.name}`;
    case "share":
      return `Share ${form.source}`;
    case "accept":
      return `Sync ${form.volume} with ${form.folder}`;
    case "remove-folder":
      return `Remove ${form.folder}`;
    case "remove-backup":
      return `Remove the backup of ${form.backup}`;
    case "delete-volume":
      return `Delete the volume ${form.volume}`;
    case "check-backup":
      return `Check the backup of ${form.backup}`;
  }
}

/** The volume, whose name has no blank, and the vault. */
function backupWords({ backup }: { backup: string }): string[] {
  return /^(\S+) in (.*)$/.exec(backup)!.slice(1);
}

export function isPath(text: string): boolean {
  return /^[~/]/.test(text);
}

/** The value of `--home`, unless a command finds this home without it. */
export function homeOption(home: string | undefined): string | undefined {
  return home === withUserFolder("~/.local/share/lux9") ? undefined : home;
}

function vaultWords({ vault, endpoint, region, virtualHost }: Form<"backup">): string[] {
  return [vault, ...flags({ endpoint, region, "virtual-host": virtualHost })];
}

function flags(values: Record<string, string | boolean | undefined>): string[] {
  return Object.entries(values).flatMap(([name, value]) => {
    if (!value) return [];
    return value === true ? [`--${name}`] : [`--${name}`, value];
  });
}

function lineOf(words: readonly string[]): string {
  return ["lux9", ...words].map((word) => {
    // A shell expands a tilde only outside of quotes.
    const [, tilde = "", rest] = /^(~\/|~$)?(.*)$/s.exec(word)!;
    return tilde + (rest && shellWord(rest));
  }).join(" ");
}
