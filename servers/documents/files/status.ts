import { evictOldest } from "../../../lib/evict_oldest.ts";
import type { RefusedTexts } from "../../../lib/saves/mod.ts";
import { escapeText } from "../../../lib/text/escape.ts";
import { CONFLICTS_LISTED_MAX } from "../merge/mod.ts";
import type { Documents } from "../store/mod.ts";

interface Finding {
  /** A file in `edit`. */
  readonly name: string;
  readonly kind: "conflicts" | "problem" | "refused" | "unsynced";
  readonly text: string;
}

/** How long a refusal is reported. A client whose changes are still refused renews its report. */
const REPORTED_MS = { unsynced: 60_000 };
const SUMMARIZED_MAX = 3;

/** Everything that needs the user's attention, for the file `info/status` and for `lux9 status`. */
export class Status {
  readonly #refusals = new Map<string, Finding & { readonly untilMs: number }>();

  constructor(
    readonly documents: Documents,
    readonly report: (text: string | undefined) => void,
    readonly refused: RefusedTexts,
  ) {
    refused.onChange = () => this.publish();
  }

  /** Without a text, takes the report back. */
  noteRefusal(kind: keyof typeof REPORTED_MS, name: string, text?: string): void {
    const key = `${kind} ${name}`;
    if (!this.#refusals.delete(key) && !text) return;
    if (text) {
      evictOldest(
        this.#refusals.set(key, { name, kind, text, untilMs: Date.now() + REPORTED_MS[kind] }),
        100,
      );
    }
    this.publish();
  }

  /** With a user, the refused saves of others are left out. */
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
    for (const { untilMs, ...refusal } of this.#refusals.values()) {
      if (untilMs > Date.now()) all.push(refusal);
    }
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
}
