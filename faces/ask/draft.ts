import { shellWord } from "../../lib/text/shell_word.ts";
import { isWithin } from "../../os/mod.ts";
import { type Intent, nameOf } from "./intents/intent.ts";
import type { Mention } from "./names/mentions.ts";
import { placeOf } from "./names/surroundings.ts";
import type { Plan, Safeguard } from "./plan.ts";
import { featureOf } from "./reading.ts";
import { notFound, PATH_SLOTS } from "./slots/paths.ts";
import type { Filling, Situation, Slot } from "./slots/slot.ts";
import { VALUE_SLOTS } from "./slots/values.ts";
import { VOLUME_SLOTS } from "./slots/volumes.ts";

/** An intent with its slots filled. */
export interface Draft {
  readonly plan: Plan;
  /** By their slots. */
  readonly fillings: ReadonlyMap<string, Filling>;
  /** The names of the request that the plan has no place for. */
  readonly unused: readonly Mention[];
  readonly expects: readonly NonNullable<Filling["expects"]>[];
}

export const SLOTS: Readonly<Record<string, Slot>> = { ...PATH_SLOTS, ...VOLUME_SLOTS, ...VALUE_SLOTS };
/** These commands need no node, and refuse `--home`. */
const WITHOUT_HOME = /^(umount|demo|version|help|completions|image|server new|translator (new|build))\b/;

/** Makes drafts for one request, and fills each slot once. */
export class Drafter {
  readonly #filled = new Map<string, Filling | undefined>();

  /** Each plan names `home`, if that is not the usual one. */
  constructor(readonly situation: Situation, readonly home?: string) {}

  /** Undefined if the intent does not apply. */
  draft(intent: Intent): Draft | undefined {
    const parts = this.#chosen(intent.run).split(" ").filter((part) => part !== "");
    const slots = parts.filter((part) => Object.hasOwn(SLOTS, part));
    const open = slots.filter((slot) => !this.#fill(slot));
    if (open.some((slot) => SLOTS[slot].placeholder === undefined)) return undefined;
    const fillings = slots.flatMap((slot) => this.#fill(slot) ?? []);
    const paths = [...new Set(fillings.flatMap(({ paths = [] }) => paths))];
    if (!this.#isPossible(intent, paths)) return undefined;
    const argv = this.#argv(intent.run);
    const undoing = this.#undoing(intent, open.length > 0);
    const lacksPath = open.some((slot) => SLOTS[slot].placeholder === "PATH");
    return {
      plan: {
        argv,
        command: commandLine(argv),
        summary: this.#chosen(intent.says).replace(/[A-Z]{4,}/g, (slot) => this.#words(slot).join(" "))
          .replace(/ +(?= |$)/g, ""),
        intent: nameOf(intent),
        changes: intent.undo !== undefined,
        undoable: undoing.safeguard !== undefined,
        ...undoing,
        paths,
        missing: open.map((slot) => SLOTS[slot].placeholder!),
        notes: [
          ...fillings.flatMap(({ notes = [] }) => notes),
          ...new Set(
            fillings.flatMap(({ uses = [] }) => uses).filter(({ isGuess }) => isGuess)
              .map(({ text }) => `Nothing is named "${text}", so this takes the nearest name.`),
          ),
          ...lacksPath ? notFound(this.situation) : [],
        ],
      },
      fillings: new Map(slots.flatMap((slot) => open.includes(slot) ? [] : [[slot, this.#fill(slot)!]])),
      unused: this.situation.mentions.filter((one) =>
        !one.isWeak && !fillings.some(({ uses }) => uses?.includes(one))
      ),
      expects: fillings.flatMap(({ expects }) => expects ?? []),
    };
  }

  #isPossible({ needs }: Intent, paths: readonly string[]): boolean {
    const { around } = this.situation;
    if (needs === "file") {
      return !around.entries.some(({ path, isFolder }) => isFolder && paths.includes(path));
    }
    // An asker who may not read the mount table is given the benefit of the doubt.
    if (needs === undefined || around.mounts.length === 0) return true;
    return paths.every((path) => needs === "mount" ? around.mounts.includes(path) : placeOf(around, path));
  }

  #fill(slot: string): Filling | undefined {
    return this.#filled.getOrInsertComputed(slot, () => SLOTS[slot].fill(this.situation));
  }

  #words(part: string): readonly string[] {
    return Object.hasOwn(SLOTS, part) ? this.#fill(part)?.words ?? [SLOTS[part].placeholder!] : [part];
  }

  /** The template without its brackets, and without the parts in them that do not apply. */
  #chosen(template: string): string {
    return template.replace(/\[(.*?)\]/g, (_, part: string) => {
      const [text, condition] = part.split(" ?");
      const holds = condition?.split("|").some((term) => this.situation.features.has(featureOf(term))) ??
        true;
      return holds && (text.match(/[A-Z]{4,}/g) ?? []).every((slot) => this.#fill(slot)) ? text : "";
    });
  }

  #argv(template: string): string[] {
    const parts = this.#chosen(template).split(" ").filter((part) => part !== "");
    const at = parts.includes("--") ? parts.indexOf("--") : parts.length;
    const where = this.home === undefined || WITHOUT_HOME.test(template) ? [] : ["--home", this.home];
    const words = (some: string[]) => some.flatMap((part) => this.#words(part));
    return [...words(parts.slice(0, at)), ...where, ...words(parts.slice(at))];
  }

  #undoing({ undo }: Intent, isOpen: boolean): { undo: string; safeguard?: Safeguard } {
    if (undo === undefined) return { undo: "Changes nothing." };
    if (undo === "configuration") {
      return {
        undo: "Can be undone: the configuration before it is kept.",
        safeguard: { kind: "configuration" },
      };
    }
    if ("never" in undo) return { undo: `Cannot be undone by lux9 undo: ${undo.never}.` };
    if ("run" in undo) {
      const argv = this.#argv(undo.run);
      return {
        undo: `Can be undone: lux9 undo runs ${/^[a-z ]+/.exec(undo.run)![0].trim()}.`,
        safeguard: { kind: "command", argv },
      };
    }
    const { around } = this.situation;
    const paths = undo.snapshot.split(" ").flatMap((slot) => this.#fill(slot)?.paths ?? []);
    const locations = paths.flatMap((path) => placeOf(around, path) ?? []);
    const outside = paths.find((path) => !placeOf(around, path)) ??
      around.mounts.find((mount) => paths.some((path) => mount !== path && isWithin(mount, path)));
    if (outside !== undefined) return { undo: `Cannot be undone: no snapshot covers ${outside}.` };
    const volumes = [...new Set(locations.map(({ volume }) => volume))].join(" and ");
    return {
      undo: isOpen
        ? "Can be undone in a volume: a snapshot comes first."
        : `Can be undone: a snapshot of ${volumes} comes first.`,
      safeguard: { kind: "snapshot", places: locations },
    };
  }
}

function commandLine(argv: readonly string[]): string {
  return ["lux9", ...argv].map(shellWord).join(" ");
}
