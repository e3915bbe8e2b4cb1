import { NineError } from "../../os/mod.ts";
import { splitWords } from "../../servers/ctl/mod.ts";
import type { AttestationLevel } from "../membership/mod.ts";

/** A parsed line of `/mesh/ctl`, such as `share notes with=beta,gamma read-only`. */
export class ControlLine {
  readonly verb: string;
  readonly #names: readonly string[];
  readonly #options = new Map<string, string>();
  /** The verb's syntax, for error messages. */
  readonly #usage: string;

  constructor(line: string) {
    const [verb = "", ...rest] = splitWords(line);
    const usage = USAGES[verb as keyof typeof USAGES];
    if (usage === undefined) throw new NineError("EINVAL", `${JSON.stringify(verb)}: write ${MESH_USAGE}`);
    this.verb = verb;
    this.#usage = usage;
    // Positional words come first, so one may equal the name of an option.
    const wanted = usage.split(" ").slice(1).filter((word) => !word.startsWith("[")).length;
    const optional = usage.match(/ \[[A-Z]+\]/g)?.length ?? 0;
    this.#names = rest.slice(0, wanted + optional);
    const options = new Set([...usage.matchAll(/\[([a-z-]+)/g)].map(([, name]) => name));
    for (const word of rest.slice(wanted + optional)) {
      const [name, ...value] = word.split("=");
      if (!options.has(name)) throw this.#wrong(`${JSON.stringify(word)} is not expected`);
      const text = value.join("=");
      if ((this.#options.get(name) ?? text) !== text) throw this.#wrong(`${name} is given more than once`);
      this.#options.set(name, text);
    }
    if (this.#names.length < wanted) throw this.#wrong(`${this.#names.length} names, not ${wanted}`);
  }

  /** The positional word at that index. */
  at(place: number): string {
    return this.#names[place];
  }

  /** The same for a word that may be left out. */
  maybeAt(place: number): string | undefined {
    return this.#names.at(place);
  }

  has(option: string): boolean {
    return this.#options.has(option);
  }

  option(name: string): string | undefined {
    return this.#options.get(name);
  }

  list(name: string): string[] | undefined {
    return this.option(name)?.split(",").filter((one) => one !== "");
  }

  number(name: string): number {
    const value = this.option(name) ?? "";
    if (/^\d{1,12}$/.test(value)) return Number(value);
    throw this.#wrong(`${name} is ${JSON.stringify(value)}, and no number`);
  }

  oneOf<T extends string>(name: string, allowed: readonly T[]): T {
    const value = this.option(name) ?? allowed[0];
    if (allowed.includes(value as T)) return value as T;
    throw this.#wrong(`${name} is ${JSON.stringify(value)}; it may be ${allowed.join(", ")}`);
  }

  /** The option `require`. */
  get level(): AttestationLevel | undefined {
    return this.has("require") ? this.oneOf("require", ["self-reported", "tpm"] as const) : undefined;
  }

  /** True for the word `name`, false for `no-NAME`, and undefined if the line leaves this term as it is. */
  setting(name: string): boolean | undefined {
    if (!this.has(`no-${name}`)) return this.has(name) || undefined;
    if (this.has(name)) throw this.#wrong(`${name} contradicts no-${name}`);
    return false;
  }

  /** The level that the line requires; `before` if it names none. */
  levelAfter(before: AttestationLevel | undefined): AttestationLevel | undefined {
    return this.setting("require") === undefined ? before : this.level;
  }

  #wrong(why: string): NineError {
    return new NineError("EINVAL", `${why}: write ${this.#usage}`);
  }
}

/**
 * The help of the matching commands explains these lines. A line keeps the terms that it does not name. The word `keep` changes
 * nothing, and is accepted because the commands of 0.7.0 add it.
 */
const USAGES = {
  init: "init MESH NODE RECOVERY-KEY",
  join: "join INVITATION NODE",
  invite:
    "invite KEY [role=ROLE] [expires=SECONDS-SINCE-1970] [uses=COUNT] [replaces=NODE] [only=VOLUME] [keep]",
  cancel: "cancel INVITATION-ID",
  addresses: "addresses NODE [at=ADDRESS,ADDRESS]",
  deployed: "deployed NODE",
  rename: "rename NODE NEW-NAME",
  revoke: "revoke NODE [recovery=KEY]",
  role: "role NODE ROLE [recovery=KEY]",
  "add-voter": "add-voter NODE",
  "remove-voter": "remove-voter NODE",
  "reset-voters": "reset-voters [recovery=KEY]",
  administer: "administer NODE",
  leave: "leave",
  pause: "pause [VOLUME]",
  resume: "resume [VOLUME]",
  allow:
    "allow NODE PATH [write] [no-write] [compute] [no-compute] [require=self-reported|tpm] [no-require] [keep]",
  inherit: "inherit NODE",
  deny: "deny NODE PATH",
  grant: "grant NODE [net=RANGE,RANGE] [listen=RANGE,RANGE] [cpu] [dev=NAME,NAME] [write] [no-write] [keep]",
  withdraw: "withdraw NODE [net=RANGE,RANGE] [listen=RANGE,RANGE] [cpu] [dev=NAME,NAME]",
  share:
    "share VOLUME [with=NODE,NODE] [no-with] [read-only] [no-read-only] [require=self-reported|tpm] [no-require] [owner=NODE] [keep]",
  unshare: "unshare VOLUME",
  subscribe:
    "subscribe VOLUME [at=PATH] [as=NAME] [contents=whole|on-demand] [merge=NAME] [receive-only] [names-first] [thin]",
  "receive-only": "receive-only VOLUME on|off",
  contents: "contents VOLUME whole|on-demand [if-kept]",
  unsubscribe: "unsubscribe VOLUME [drop] [if-kept]",
} as const;

const MESH_USAGE = Object.values(USAGES).join("; ");
