import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { RightsReserve } from "../../lib/rights_reserve.ts";
import type { NodePolicies, PolicyFiles } from "../../node/policies/node_policies.ts";
import { errnoOf, isPresent, NineError, reasonOf, syncFile } from "../../os/mod.ts";
import {
  blankRefusal,
  headerRefusal,
  isBlank,
  parsePolicy,
  type PolicyFile,
} from "../../policies/text/mod.ts";
import { AcceptedTexts, policiesIn } from "../../node/policies/accepted_texts.ts";
import type { Adviser } from "./adviser.ts";
import type { PolicyReports } from "../../node/policies/policy_reports.ts";

const RULES_MAX = 10_000;
/** A home that 0.5.0 stored may have a removed policy in this subfolder, whose replacement was being written. */
const REPLACED = "replaced";

/** The local policy files in the home. A change is checked, then stored, then put in force. One change at a time. */
export class StoredPolicies {
  /** The texts that are in force. */
  readonly texts = new Map<string, Uint8Array>();
  readonly #accepted: AcceptedTexts;

  /** `load` has to follow. */
  constructor(
    readonly folder: string,
    readonly policies: NodePolicies,
    readonly adviser: Adviser,
    readonly reports: PolicyReports,
  ) {
    this.#accepted = new AcceptedTexts(folder, (name, reason) => reports.warn(`/policies/${name}`, reason));
  }

  /**
   * Puts the folder's files in force. A file that was spoilt by hand is reported and left alone, and its last valid text applies.
   * Throws if that text is not known: serving without the policy would open what it closes.
   */
  async load(): Promise<void> {
    const { folder } = this;
    const files = new Map<string, PolicyFile>();
    try {
      for (const name of policiesIn(join(folder, REPLACED))) {
        if (isPresent(join(folder, name))) Deno.removeSync(join(folder, REPLACED, name));
        else Deno.renameSync(join(folder, REPLACED, name), join(folder, name));
      }
      const names = policiesIn(folder);
      for (const name of this.#accepted.names.filter((name) => !names.includes(name))) {
        this.#accepted.forget(name);
        await this.reports.end(join(folder, name));
      }
      for (const name of names) files.set(name, await this.#loadFile(name));
    } catch (thrown) {
      throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}\nCorrect or remove the file in ${folder}`);
    }
    const removed = [...this.#accepted.removedBeforeStart];
    this.policies.setLocal(files, new Map(removed.map(([name, text]) => [name, parsed(name, text)])));
  }

  async #loadFile(name: string): Promise<PolicyFile> {
    const path = join(this.folder, name);
    const last = this.#accepted.last(name);
    let text: Uint8Array | undefined;
    let file: PolicyFile;
    try {
      if (!Deno.statSync(path).isFile) throw new NineError("EINVAL", `${path} is not a regular file`);
      text = Deno.readFileSync(path);
      if (isBlank(text)) throw blankRefusal(path, last !== undefined);
      file = parsed(name, text);
    } catch (thrown) {
      // A home that 0.5.0 stored may have an empty policy.
      const inForce = last ?? (text && isBlank(text) ? text : undefined);
      if (!inForce) throw thrown;
      await this.reports.stand(path, thrown);
      if (last) await this.#accepted.accept(name, last);
      this.texts.set(name, inForce);
      return parsed(name, inForce);
    }
    await this.#accept(name, text);
    return file;
  }

  /** Whether a text at this name would replace a policy, which may have been removed a moment ago. */
  hasPolicy(name: string): boolean {
    return this.#accepted.last(name) !== undefined;
  }

  /** The refusal of a text that is only a header, if it would replace a policy. */
  headerRefusal(name: string, text: Uint8Array): NineError | undefined {
    return headerRefusal(`/policies/${name}`, text, this.#accepted.last(name));
  }

  /** Writes a file, which was called `from` if it is renamed. EINVAL for a blank or bad text, a broken expectation or a dead denial. */
  async write(name: string, text: Uint8Array, from?: string): Promise<void> {
    if (isBlank(text)) throw blankRefusal(`/policies/${name}`, this.hasPolicy(name));
    const refusal = this.headerRefusal(name, text);
    if (refusal) throw refusal;
    const file = parsed(name, text);
    const files = new Map(this.policies.local);
    if (from !== undefined) files.delete(from);
    this.#check(files.set(name, file));
    await this.adviser.refuseDeadDenials({ name, label: `/policies/${name}`, text, isAgreed: false });
    await this.#store(name, text);
    if (from !== undefined) {
      await this.#delete(from);
      this.#accepted.forget(from);
    }
    this.policies.setLocal(files);
    await this.policies.written.emitAndWait(file.rules);
  }

  /** The file's allow rules end at once, and its deny rules after `REPLACEMENT_MS`. */
  async remove(name: string): Promise<void> {
    const files = new Map(this.policies.local);
    const file = files.get(name);
    if (!file) return;
    files.delete(name);
    this.#check(files);
    await this.#accepted.remove(name);
    try {
      await this.#delete(name);
    } catch (thrown) {
      await this.#accepted.accept(name, this.texts.get(name)!);
      throw thrown;
    }
    this.policies.setLocal(files, new Map([[name, file]]));
  }

  /** Undoes the removal of a policy if that was a moment ago. To be called when anything new comes to its name. */
  async undoRemoval(name: string): Promise<void> {
    const text = this.#accepted.last(name);
    if (!text || this.texts.has(name)) return;
    this.texts.set(name, text);
    this.policies.setLocal(new Map(this.policies.local).set(name, parsed(name, text)));
    try {
      await this.#store(name, text);
    } catch (thrown) {
      const path = `/policies/${name}`;
      this.reports.warn(path, `${path} is in force again, but not stored: ${reasonOf(thrown)}`);
      await this.#accepted.accept(name, text);
    }
  }

  async #store(name: string, text: Uint8Array): Promise<void> {
    await new RightsReserve(dirname(this.folder)).replace(join(this.folder, name), text);
    await this.#accept(name, text);
  }

  async #accept(name: string, text: Uint8Array): Promise<void> {
    this.texts.set(name, text);
    await this.#accepted.accept(name, text);
    await this.reports.end(join(this.folder, name));
  }

  #check(files: PolicyFiles): void {
    const count = [...files.values()].reduce((sum, { rules }) => sum + rules.length, 0);
    if (count > RULES_MAX) {
      throw new NineError("EFBIG", `/policies would have ${count} rules; the limit is ${RULES_MAX}`);
    }
    const broken = this.adviser.brokenBy(files);
    if (broken.length > 0) throw new NineError("EINVAL", broken.join("\n"));
  }

  async #delete(name: string): Promise<void> {
    if (!this.texts.has(name)) return;
    await rm(join(this.folder, name), { force: true });
    await syncFile(this.folder);
    this.texts.delete(name);
    await this.reports.end(join(this.folder, name));
  }
}

function parsed(name: string, text: Uint8Array): PolicyFile {
  return parsePolicy(`/policies/${name}`, text);
}
