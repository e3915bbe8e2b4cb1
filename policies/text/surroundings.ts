import { type Decision, may, type Policy, splitPath, type Subject } from "../mod.ts";
import type { Request } from "./policy_file.ts";

/** The facts about a node that are needed to evaluate a policy. */
export interface Surroundings {
  /** The subject for a word of `who`. */
  subject(who: string): Subject;
  /** All paths at which the tree shows the file at this one. */
  aliases(names: readonly string[]): readonly (readonly string[])[];
}

const EVERYTHING = [{ path: "/", write: true, compute: true }];

/** A subject that has only this `who` name. If it is a node, everything counts as exported to it. */
export function standIn(who: string): Subject {
  if (/^(node|role):/.test(who)) return { name: who, standing: "claimed", exports: EVERYTHING };
  const groups = new Set(who.startsWith("group:") ? [who.slice("group:".length)] : []);
  return { name: who, standing: who === "none" ? "none" : "claimed", groups };
}

export function decide(policy: Policy, request: Request, { subject, aliases }: Surroundings): Decision {
  const names = splitPath(request.path);
  return may(subject(request.who), request.may, () => `/${names.join("/")}`, policy.at(aliases(names)));
}
