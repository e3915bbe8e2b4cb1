import { parseDocument, type YAMLSeq } from "yaml";
import { z } from "zod";
import type { Member } from "../../mesh/membership/mod.ts";
import { withSection } from "../../node/config/mod.ts";
import { parseJson } from "../../node/releases/manifest/mod.ts";
import { ignoreErrno, replaceFile } from "../../os/mod.ts";
import type { Host } from "./host.ts";

const KEYS = z.array(z.tuple([z.string(), z.string()]));

/** The trusted publishers. Each name of lux9.yaml is tied to the first key that has it, so no later node of that name inherits the trust. */
export class Trust {
  #keys = new Map<string, string>();
  #saved: string | undefined;

  constructor(readonly host: Host) {}

  /** The trusted members that belong to the mesh now. */
  get members(): Member[] {
    const kept = this.host.mesh()?.kept;
    return kept?.members.filter(({ key, role }) => key !== kept.key && role !== "relay" && this.has(key)) ??
      [];
  }

  /** The names in lux9.yaml whose node was removed from the mesh. */
  get revoked(): string[] {
    return [...this.#keys].filter(([, key]) => this.#isRevoked(key)).map(([name]) => name);
  }

  /** The name under which lux9.yaml trusts a member, which may have been renamed since. */
  writtenName(node: string): string {
    const member = this.members.find(({ name }) => name === node);
    return [...this.#keys].find(([, key]) => key === member?.key)?.[0] ?? node;
  }

  has(key: string): boolean {
    return this.host.trusted().some((name) => this.#keys.get(name) === key) && !this.#isRevoked(key);
  }

  /** Follows lux9.yaml and the membership. */
  async renew(): Promise<void> {
    if (this.#saved === undefined) {
      const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(this.#file)) ?? "[]";
      this.#keys = new Map(parseJson(KEYS, text, `${this.#file} (remove it to trust the nodes anew)`));
      this.#saved = text;
    }
    const members = this.host.mesh()?.kept.members;
    this.#keys = new Map(
      this.host.trusted().flatMap((name) => {
        const key = this.#keys.get(name) ??
          members?.find((one) => one.name === name || one.formerNames?.includes(name))?.key;
        return key === undefined ? [] : [[name, key]];
      }),
    );
  }

  async save(): Promise<void> {
    const text = JSON.stringify([...this.#keys]);
    if (text === this.#saved) return;
    await Deno.mkdir(this.host.folder, { recursive: true, mode: 0o700 });
    await (this.#keys.size > 0
      ? replaceFile(this.#file, text)
      : ignoreErrno(["ENOENT"], Deno.remove(this.#file)));
    this.#saved = text;
  }

  /** Changes lux9.yaml, which applies the change. */
  async edit(verb: "trust" | "untrust", node: string): Promise<void> {
    await this.host.configuration.edit(`translator ${verb} ${node}`, (text) => {
      const document = parseDocument(text, { stringKeys: true });
      const names = new Set<string>(document.toJS()?.translatorsFrom);
      if (verb === "trust") names.add(node);
      else names.delete(node);
      const list = document.createNode([...names], { flow: true }) as YAMLSeq;
      return withSection(text, document, "translatorsFrom", names.size > 0 ? list : undefined);
    });
  }

  #isRevoked(key: string): boolean {
    const kept = this.host.mesh()?.kept;
    return kept?.self !== undefined && !kept.members.some((one) => one.key === key);
  }

  get #file(): string {
    return `${this.host.folder}/trusted.json`;
  }
}
