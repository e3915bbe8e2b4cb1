import { reasonOf } from "lux9";
import type { RefusedTexts } from "../../../lib/saves/mod.ts";
import { escapeText } from "../../../lib/text/escape.ts";
import { format } from "../json/mod.ts";
import { CONFLICTS_LISTED_MAX, type Doubt } from "../merge/mod.ts";
import type { Documents } from "../store/mod.ts";
import type { Drafts } from "./drafts.ts";

interface Finding {
  /** A file in `edit`. */
  readonly name: string;
  readonly kind: "conflicts" | "problem" | "refused" | "unsynced";
  readonly text: string;
}

/** A temporary file that stays so long was probably meant to be a document. */
const STRAY_MS = 600_000;
/** Editors' backups and lock files. */
const LEFTOVER_NAME = /^[.#]|~$|\.(bak|orig)$/;
const SUMMARIZED_MAX = 3;
const DOUBTS = {
  unchanged: "The file was an unchanged copy of an earlier version, and a save applies only edits",
  undone: 'A second save with the same "$base" has undone the edit of the first',
};

/** Everything that needs the user's attention, for the file `info/status` and for `lux9 status`. */
export class Status {
  constructor(
    readonly documents: Documents,
    readonly report: (text: string | undefined) => void,
    readonly refused: RefusedTexts,
    readonly scratch: Drafts,
  ) {
    refused.onChange = () => this.publish();
  }

  /** With a user, the refused saves and temporary files of others are left out. */
  findings(user?: string): Finding[] {
    const { catalog } = this.documents;
    const all: Finding[] = [];
    for (const { id, summary: { conflicts, problems } } of catalog.needingUser()) {
      const name = catalog.nameOf(id) ?? `${id}.json`;
      const count = conflicts === 1 ? "1 conflict" : `${conflicts} conflicts`;
      const where = conflicts <= CONFLICTS_LISTED_MAX
        ? `, in "$conflicts" of edit/${name}`
        : `: the newest ${CONFLICTS_LISTED_MAX} in "$conflicts" of edit/${name}, and ${
          conflicts - CONFLICTS_LISTED_MAX
        } only in its history`;
      if (conflicts > 0) all.push({ name, kind: "conflicts", text: `has ${count}${where}` });
      for (const problem of problems) all.push({ name, kind: "problem", text: `has a problem. ${problem}` });
    }
    for (const { id, reason } of catalog.allUnsynced()) {
      const name = catalog.nameOf(id) ?? `${id}.json`;
      const advice = `To give up those edits, write "dismiss ${name}" to ctl`;
      all.push({ name, kind: "unsynced", text: `is not synced with an application. ${reason}. ${advice}` });
    }
    for (const name of catalog.conflictNames()) {
      all.push({
        name,
        kind: "conflicts",
        text: "is a second document of that name, so rename or remove it in edit",
      });
    }
    for (const { first, last } of catalog.doubleNames()) {
      all.push({
        name: first,
        kind: "conflicts",
        text: `is the same document as ${last}, so remove one name in edit`,
      });
    }
    for (const one of user === undefined ? this.scratch.users() : [user]) all.push(...this.#strays(one));
    for (const { file, text } of this.refused.reports(user)) all.push({ name: file, kind: "refused", text });
    // Many conflicts must not hide a failure.
    return all.sort((a, b) => +(a.kind === "conflicts") - +(b.kind === "conflicts"));
  }

  lines(user?: string): string[] {
    return this.findings(user).map(({ name, text }) => escapeText(`${name} ${text}`));
  }

  /** `lux9 status` gets the first lines. */
  publish(): void {
    const lines = this.lines();
    const more = lines.length > SUMMARIZED_MAX ? ["info/status lists more"] : [];
    this.report([...lines.slice(0, SUMMARIZED_MAX), ...more].join("; ") || undefined);
  }

  /**
   * Keeps the text that the document lacks, among the refused ones. It replaces the file's last text of that kind, which the history
   * has too, so that a busy script does not push out real refusals. The save has succeeded, so a failure is only logged.
   */
  async noteDoubt(doubt: Doubt, file: string, saved: Uint8Array, user: string): Promise<void> {
    const { refused } = this;
    const advice = doubt.kind === "unchanged"
      ? "If it was a backup, copy the values that you need from it. " +
        `To undo all later edits, also those of other writers and applications, write "restore ${file} ${
          new Date(doubt.versionMs).toISOString()
        }" to ctl`
      : "If two writers shared one copy of the file, save the first text again, and give each writer its own read";
    const text = doubt.kind === "unchanged" ? saved : new TextEncoder().encode(format(doubt.file));
    const last = refused.reports(user).find((one) =>
      one.file === file && one.text.includes(DOUBTS[doubt.kind])
    );
    try {
      await refused.keep({ user, file }, text, `${DOUBTS[doubt.kind]}. ${advice}`);
      const reader = { name: user, standing: "" };
      const old = last?.path.split("/").at(-1);
      for (const name of old ? [old, `${old}.why`] : []) {
        if (refused.pathOf(reader, name)) refused.remove(reader, name);
      }
    } catch (thrown) {
      console.error(`A notice about ${file} was not kept. ${reasonOf(thrown)}`);
    }
  }

  /** The notice lasts as long as the file does, since no other node has its text. */
  #strays(user: string): Finding[] {
    return this.scratch.names(user).filter((name) => {
      const file = this.scratch.stat(user, name);
      return file && file.size > 0 && !LEFTOVER_NAME.test(name) && Date.now() - +file.mtime! >= STRAY_MS;
    }).map((name) => ({
      name,
      kind: "unsynced",
      text:
        `is only on this node, since a document's name must end in .json. ${user} can rename or remove it in edit`,
    }));
  }
}
