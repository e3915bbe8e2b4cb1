import { evictOldest } from "../../../lib/evict_oldest.ts";
import type { ScriptText } from "../protocol/messages.ts";

const SCRIPTS_MAX = 4;

/** Lets a script cross a process's socket only once. Both ends have one of these, and see the same scripts in the same order. */
export class SentScripts {
  readonly #scripts = new Map<string, ScriptText>();

  /** The script without its text, if the process has that. */
  toSend(script: ScriptText): ScriptText {
    return this.#scripts.has(script.hash) ? { hash: script.hash, text: "" } : this.received(script);
  }

  received(script: ScriptText): ScriptText {
    const whole = this.#scripts.getOrInsert(script.hash, script);
    evictOldest(this.#scripts, SCRIPTS_MAX);
    return whole;
  }
}
