import {
  type CopySide,
  Errno,
  errnoOf,
  type FileServer,
  NineError,
  NONUNAME,
  pathOf,
  serverSide,
} from "../../9p/mod.ts";
import {
  ANY_NAME,
  type Decision,
  EVERYONE,
  type Policy,
  type Rule,
  splitPath,
  stemOf,
  type Subject,
} from "../../policies/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { Slice } from "../../lib/async/turns.ts";
import {
  agreedFailures,
  decide,
  type Difference,
  differences,
  failedExpectations,
  parsePolicy,
  parseRequest,
  standIn,
  type Surroundings,
  warningsOf,
} from "../../policies/text/mod.ts";
import { recipeName } from "../../servers/computed/mod.ts";
import type { Exports } from "../../mesh/remote_trees/exports/mod.ts";
import { resolveLinks } from "./links.ts";
import { beyondRules, RuleFaults, unknownName } from "./rule_faults.ts";
import { startsWith } from "../../node/policies/replicas_beside.ts";
import type { PolicyFiles } from "../../node/policies/node_policies.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";
import { syncLosses, type VaultsHook } from "./sync_losses.ts";

/** A text that would replace the policy file of its name. */
export interface Draft {
  readonly name: string;
  /** Its name in messages. */
  readonly label: string;
  readonly text: string | Uint8Array;
  readonly isAgreed: boolean;
}

export interface Explanation extends Pick<Decision, "effect" | "rule"> {
  /** Other paths of the file, whose rules hold too. */
  readonly aliases: readonly string[];
  readonly notes: readonly string[];
}

export interface Report {
  readonly files: number;
  readonly rules: number;
  readonly expectations: number;
  readonly failures: readonly string[];
  readonly warnings: readonly string[];
}

/** How long a server is given to say whether the paths of rules exist, ms. */
const LOOK_MS = 1000;
/** Likewise for the links on those paths. A denial passes if they cannot be examined, so it has more time. */
const LINKS_MS = 5000;
const CLOSED: Decision = {
  effect: "deny",
  rule: 'no export includes control files, imports, or a server without "openTo: [peers]" in lux9.yaml',
};

/** Judges policies against this node's users, exports and tree. It changes nothing. */
export class Adviser {
  readonly #surroundings: Surroundings = {
    subject: (who) => this.#subject(who),
    aliases: (names) => this.node.namespace.aliases.ofPath(names),
  };

  constructor(readonly node: ServiceContext, readonly exports: Exports, readonly vaults: VaultsHook) {}

  async explain(typed: { who: string; may: string; path: string }): Promise<Explanation> {
    const { policy } = this.node.policies;
    const asked = parseRequest(typed);
    const request = await this.#followed(asked, policy, AbortSignal.timeout(LOOK_MS));
    const names = splitPath(request.path);
    const subject = this.#subject(request.who);
    const volume = subject.exports && this.#sharedVolumeAt(names);
    const path = volume && request.may === "sync" ? volume.path : request.path;
    const decision = decide(policy, { ...request, path }, this.#surroundings);
    const isClosed = subject.exports && request.may !== "sync" && decision.effect === "allow" &&
      await this.#isClosed(names);
    const { effect, rule, isWritten } = isClosed ? CLOSED : decision;
    const notes = [unknownName(this.node, request.who) ?? []].flat();
    if (request.path !== asked.path) {
      notes.push(`a symbolic link is on the way, so the rules of ${request.path} decide`);
    }
    if (effect === "allow" && isWritten) {
      notes.push("the directories above the rule's path must let the user walk");
    }
    if (volume) {
      const sync = decide(policy, { ...request, may: "sync", path: volume.path }, this.#surroundings);
      notes.push(`${beyondRules(volume.name, volume.path)}; for ${request.who} that is ${sync.effect}`);
    }
    const aliases = this.#surroundings.aliases(names).slice(1).filter((one) => !one.includes(ANY_NAME));
    return { effect, rule, aliases: aliases.map(pathOf).sort(), notes };
  }

  /** Runs all expectations and looks at all rules, as they would be with the drafts. */
  async test(drafts: readonly Draft[]): Promise<Report> {
    const { local, agreed, policy } = this.#with(drafts);
    const files = [...local.values(), ...agreed.values()];
    const expectations = files.flatMap((file) => file.expectations);
    const signal = AbortSignal.timeout(LOOK_MS);
    const followed = [];
    for (const one of [...local.values()].flatMap((file) => file.expectations)) {
      followed.push(await this.#followed(one, policy, signal));
    }
    const failures = failedExpectations(policy, followed, this.#surroundings);
    const { fatal } = await this.#faults(files.flatMap(({ rules }) => rules), policy);
    return {
      files: files.length,
      rules: policy.rules.length,
      expectations: expectations.length,
      failures: [...failures.values(), ...[...agreed.values()].flatMap(agreedFailures), ...fatal],
      warnings: await this.warnings(policy.rules, policy),
    };
  }

  async diff(drafts: readonly Draft[]): Promise<Difference[]> {
    const { policies, config } = this.node;
    const known = [
      ...Object.keys(config.users),
      ...[...policies.mesh.roles.keys()].map((node) => `node:${node}`),
    ];
    const found: Difference[] = [];
    const slice = new Slice();
    for (
      const some of differences(this.#with([]).policy, this.#with(drafts).policy, known, this.#surroundings)
    ) {
      found.push(...some);
      await slice.yieldIfDue();
    }
    return found;
  }

  /** What would be unreachable with the drafts. */
  losses(drafts: readonly Draft[]): Promise<string[]> {
    return syncLosses(this.#with(drafts).policy, this.node.policies, this.vaults);
  }

  /** The expectations that a change to these files would break. One that fails already, as after a new export, blocks no other file. */
  brokenBy(local: PolicyFiles): string[] {
    const { policies } = this.node;
    const before = this.#failures(policies.local, policies.compile(policies.local));
    return [...this.#failures(local, policies.compile(local))].flatMap(([one, text]) =>
      before.has(one) ? [] : [text]
    );
  }

  /** Throws EINVAL, with the corrections, if the draft has a denial that would protect nothing. */
  async refuseDeadDenials(draft: Draft): Promise<void> {
    const dead = await this.deadDenials(draft);
    if (dead.length > 0) throw new NineError("EINVAL", dead.join("\n"));
  }

  /** The denials that would protect nothing in the draft, or in all files that are in force. Each line begins with the rule's place. */
  async deadDenials(draft?: Draft): Promise<string[]> {
    const { local, agreed, policy } = this.#with(draft ? [draft] : []);
    const files = draft
      ? [(draft.isAgreed ? agreed : local).get(draft.name)!]
      : [...local.values(), ...agreed.values()];
    const denials = files.flatMap(({ rules }) => rules).filter(({ effect }) => effect === "deny");
    return (await this.#faults(denials, policy)).fatal;
  }

  /** Why rules may not do what their author meant. The contents that they cut off come first; other lines begin with the rule's place. */
  async warnings(rules: readonly Rule[], policy: Policy): Promise<string[]> {
    const deniesSync = rules.some(({ effect, actions }) => effect === "deny" && actions.includes("sync"));
    const warnings = new Set(deniesSync ? await syncLosses(policy, this.node.policies, this.vaults) : []);
    const slice = new Slice();
    const signal = AbortSignal.timeout(LOOK_MS);
    for (const rule of rules) {
      const found: (string | undefined)[] = [...warningsOf(rule, policy, this.#surroundings)];
      for (const glob of rule.paths) found.push(await this.#missing(glob, signal));
      for (const text of found) if (text !== undefined) warnings.add(`${rule.place}: ${text}`);
      await slice.yieldIfDue();
    }
    const { harmless } = await this.#faults(rules, policy);
    return [...warnings, ...harmless];
  }

  async #faults(rules: readonly Rule[], policy: Policy): Promise<{ fatal: string[]; harmless: string[] }> {
    const signal = AbortSignal.timeout(LINKS_MS);
    const faults = new RuleFaults(this.node, policy, this.#tree(signal), signal);
    const fatal = new Set<string>();
    const harmless = new Set<string>();
    const slice = new Slice();
    // The policy's form of a rule has the present names of renamed nodes.
    const places = new Set(rules.map(({ place }) => place));
    for (const rule of policy.rules.filter(({ place }) => places.has(place))) {
      for (const { text, isFatal } of await faults.of(rule)) {
        (isFatal ? fatal : harmless).add(`${rule.place}: ${text}`);
      }
      await slice.yieldIfDue();
    }
    return { fatal: [...fatal], harmless: [...harmless] };
  }

  #tree(signal: AbortSignal): CopySide {
    return serverSide(this.node.namespace.server as FileServer<object>, { ...this.node.call, signal });
  }

  /** Whether the path, or else its nearest directory, is in a mount that other nodes never get. */
  async #isClosed(names: readonly string[]): Promise<boolean> {
    const { namespace, call } = this.node;
    const signal = AbortSignal.timeout(LOOK_MS);
    for (let count = names.length; count > 0; count--) {
      const walking = namespace.walkPath(pathOf(names.slice(0, count)), { ...call, signal });
      const node = await orAborted(walking, signal).catch(() => undefined);
      if (node) return !namespace.isExportable(node);
    }
    return false;
  }

  /** The request that decides: at the path that links lead to, or for a link that the user may not read. */
  async #followed<R extends Request>(request: R, policy: Policy, signal: AbortSignal): Promise<R> {
    const followsLast = request.may !== "create" && request.may !== "remove";
    const resolving = resolveLinks(this.#tree(signal), request.path, followsLast);
    const resolved = await orAborted(resolving, signal).catch(() => undefined);
    if (!resolved?.links.length) return request;
    const closed = resolved.links.map((path): R => ({ ...request, may: "read", path }))
      .find((reading) => decide(policy, reading, this.#surroundings).effect === "deny");
    return closed ?? { ...request, path: resolved.path };
  }

  #failures(local: PolicyFiles, policy: Policy): Map<object, string> {
    return failedExpectations(
      policy,
      [...local.values()].flatMap((file) => file.expectations),
      this.#surroundings,
    );
  }

  #with(drafts: readonly Draft[]): { local: PolicyFiles; agreed: PolicyFiles; policy: Policy } {
    const { policies } = this.node;
    const local = new Map(policies.local);
    const agreed = new Map(policies.agreed);
    for (const { name, label, text, isAgreed } of drafts) {
      (isAgreed ? agreed : local).set(name, parsePolicy(label, text, isAgreed));
    }
    return { local, agreed, policy: policies.compile(local, agreed) };
  }

  #subject(who: string): Subject {
    const { users } = this.node;
    if (who === users.owner.name) return users.owner;
    if (who === EVERYONE || /^(group:|role:|node:\*)/.test(who)) return standIn(who);
    if (who.startsWith("node:")) return this.exports.user(who.slice("node:".length));
    return users.identify("trust", who, NONUNAME);
  }

  async #missing(glob: string, signal: AbortSignal): Promise<string | undefined> {
    const { namespace, call } = this.node;
    const isMissing = (path: string) =>
      namespace.walkPath(path, { ...call, signal }).then(
        () => false,
        (thrown) => errnoOf(thrown) === Errno.ENOENT,
      );
    const stem = pathOf(stemOf(glob));
    const resolving = resolveLinks(this.#tree(signal), stem, true);
    // A path through a link has a message of its own.
    if ((await orAborted(resolving, signal).catch(() => undefined))?.links.length) return undefined;
    return await isMissing(stem) && await isMissing(recipeName(stem) ?? stem)
      ? `${glob} matches nothing yet`
      : undefined;
  }

  #sharedVolumeAt(names: readonly string[]): SharedVolume | undefined {
    const { policies } = this.node;
    const paths = this.#surroundings.aliases(names);
    for (const name of policies.mesh.shared.keys()) {
      const root = policies.volumePaths(name).find((root) => paths.some((path) => startsWith(path, root)));
      if (root) return { name, path: pathOf(root) };
    }
  }
}

type Request = ReturnType<typeof parseRequest>;

interface SharedVolume {
  readonly name: string;
  readonly path: string;
}
