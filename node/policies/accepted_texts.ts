import { join } from "node:path";
import { Removals, REPLACEMENT_MS } from "../../lib/saves/mod.ts";
import { listDirectory } from "../../os/libc/mod.ts";
import { ignoreErrnoSync, isPresent, reasonOf, replaceFile, syncFile } from "../../os/mod.ts";
import { isBlank, isPolicyName, isWithdrawn, parsePolicy } from "../../policies/text/mod.ts";

const REMOVALS_MAX = 1000;
const ACCEPTED = "accepted";
/** A removed policy waits in this subfolder, so that a restart does not end its deny rules early. */
const REMOVED = "removed";
/** A policy belongs to the node, so it does not matter which user has removed it. */
const ANYBODY = "";

/**
 * The last valid text of each policy in `/policies` or `/agreed/policies`. It is stored apart from the policy's file, so that nothing
 * which happens to that file can change it. Wherever a name holds something other than a valid policy, `last` gives the rules.
 *
 * Changes take effect in memory at once. The disk only serves a restart, so a failure there is a warning, and fails no request.
 */
export class AcceptedTexts {
  /** The policies that were removed just before the node stopped. */
  readonly removedBeforeStart = new Map<string, Uint8Array>();
  readonly #texts = new Map<string, Uint8Array>();
  readonly #removals = new Removals<Uint8Array>(REMOVALS_MAX);

  /** The texts are in two subfolders of `folder`. */
  constructor(readonly folder: string, readonly warn: (name: string, reason: string) => void) {
    for (const name of policiesIn(join(folder, ACCEPTED))) {
      const text = this.#read(ACCEPTED, name);
      if (text) this.#texts.set(name, text);
    }
    for (const name of policiesIn(join(folder, REMOVED))) {
      const text = this.#read(REMOVED, name);
      const ageMs = text ? Math.abs(Date.now() - +Deno.statSync(join(folder, REMOVED, name)).mtime!) : 0;
      if (text && ageMs < REPLACEMENT_MS && !this.#texts.has(name)) {
        this.removedBeforeStart.set(name, text);
        this.#removals.note(name, ANYBODY, text);
      } else this.#delete(REMOVED, name);
    }
  }

  /** The names whose policies have not been removed. */
  get names(): string[] {
    return [...this.#texts.keys()];
  }

  /** The last valid text at this name. That of a removed policy counts for `REPLACEMENT_MS`, since `mv` removes before it writes. */
  last(name: string): Uint8Array | undefined {
    return this.#texts.get(name) ?? this.#removals.find(name, ANYBODY);
  }

  /** The caller has checked the text. */
  async accept(name: string, text: Uint8Array): Promise<void> {
    const before = this.#texts.get(name);
    if (before?.length === text.length && before.every((byte, i) => byte === text[i])) return;
    this.#texts.set(name, text);
    this.#removals.forget(name);
    this.removedBeforeStart.delete(name);
    try {
      await replaceFile(join(this.folder, ACCEPTED, name), text);
    } catch (thrown) {
      this.warn(name, `The spare copy of the policy ${name} is not stored: ${reasonOf(thrown)}`);
      // An older text must not come back in its place.
      this.#delete(ACCEPTED, name);
    }
    this.#delete(REMOVED, name);
  }

  /** Begins the time in which a new file at this name counts as the policy's replacement. */
  async remove(name: string): Promise<void> {
    const text = this.#texts.get(name);
    if (!text || isWithdrawn(text)) return this.forget(name);
    this.#texts.delete(name);
    this.#removals.note(name, ANYBODY, text);
    const removed = join(this.folder, REMOVED);
    try {
      Deno.mkdirSync(removed, { recursive: true, mode: 0o700 });
      Deno.utimeSync(join(this.folder, ACCEPTED, name), new Date(), new Date());
      Deno.renameSync(join(this.folder, ACCEPTED, name), join(removed, name));
      await syncFile(removed);
    } catch (thrown) {
      this.warn(name, `A restart would end the deny rules of the removed ${name} early: ${reasonOf(thrown)}`);
      this.#delete(ACCEPTED, name);
    }
  }

  /** Ends a policy for good. */
  forget(name: string): void {
    if (this.#texts.delete(name)) this.#delete(ACCEPTED, name);
  }

  /** A damaged copy must not keep the node from starting, since the policy's own file is usually sound. */
  #read(place: string, name: string): Uint8Array | undefined {
    try {
      const text = Deno.readFileSync(join(this.folder, place, name));
      parsePolicy(name, text);
      return isBlank(text) ? undefined : text;
    } catch (thrown) {
      this.warn(name, `The spare copy of the policy ${name} is damaged: ${reasonOf(thrown)}`);
    }
  }

  #delete(place: string, name: string): void {
    try {
      ignoreErrnoSync(["ENOENT", "ENOTDIR"], () => Deno.removeSync(join(this.folder, place, name)));
    } catch (thrown) {
      this.warn(name, `An old copy of the policy ${name} cannot be removed: ${reasonOf(thrown)}`);
    }
  }
}

/** The names in a folder of the machine that policies can have. */
export function policiesIn(folder: string): string[] {
  return isPresent(folder) ? listDirectory(folder).filter(isPolicyName) : [];
}
