/** Reads the node names in lux9.yaml and in policies as the members that they were written for. */
import type { Rule } from "../../policies/mod.ts";
import type { Allowance, Config } from "../config/mod.ts";

/** Maps a written name to the present name of the member that has its rights, or to null. Other names stand for themselves. */
export type RightHolders = ReadonlyMap<string, string | null>;

const NODE = "node:";

/** The present name for a written one, as a list that is empty if no member has its rights. */
export function presentNames(holders: RightHolders, written: string): string[] {
  const holder = holders.get(written);
  return holder === null ? [] : [holder ?? written];
}

export function configByHolders(config: Config, holders: RightHolders): Config {
  if (holders.size === 0) return config;
  const allow = new Map<string, Allowance>();
  for (const [written, allowance] of Object.entries(config.allow ?? {})) {
    // An entry without a holder stays under a name that no node can have, since it keeps the server of /net mounted.
    const [name = `-${written}`] = presentNames(holders, written);
    allow.set(name, allow.has(name) ? united(allow.get(name)!, allowance) : allowance);
  }
  return {
    ...config,
    export: config.export?.map((rule) => ({
      ...rule,
      to: rule.to.flatMap((name) => presentNames(holders, name)),
    })),
    allow: Object.fromEntries(allow),
  };
}

/** The configuration in which these nodes only read. Running a program and using the network can change anything. */
export function configForReaders(config: Config, readers: readonly string[]): Config {
  if (readers.length === 0) return config;
  const allow = Object.entries(config.allow ?? {}).flatMap(([name, allowance]): [string, Allowance][] => {
    if (!readers.includes(name)) return [[name, allowance]];
    const dev = Object.keys(allowance.dev ?? {}).map((device) => [device, "read" as const]);
    const reading: [string, Allowance][] = dev.length > 0 ? [[name, { dev: Object.fromEntries(dev) }]] : [];
    // As in `configByHolders`, the whole entry stays under a name that no node can have.
    return [...reading, [`--${name}`, allowance]];
  });
  return {
    ...config,
    export: config.export?.flatMap((rule) => {
      const reading = rule.to.filter((name) => readers.includes(name));
      if (!rule.write || reading.length === 0) return [rule];
      const writing = rule.to.filter((name) => !readers.includes(name));
      return [{ ...rule, to: writing }, { ...rule, to: reading, write: false }];
    }),
    allow: Object.fromEntries(allow),
  };
}

/**
 * Rules only ever restrict nodes. So a rule applies to every member that its name can mean: the holder here, the present bearer,
 * and the one that was `renamed` from it. An exception is a right, and goes to the holder alone.
 */
export function ruleByHolders(rule: Rule, holders: RightHolders, renamed: RightHolders): Rule {
  if (!nodesIn(rule).some((name) => holders.has(name) || renamed.has(name))) return rule;
  const by = (names: RightHolders) => (who: string) =>
    who.startsWith(NODE) ? presentNames(names, who.slice(NODE.length)).map((name) => NODE + name) : [who];
  return {
    ...rule,
    who: [...new Set([...rule.who, ...rule.who.flatMap(by(holders)), ...rule.who.flatMap(by(renamed))])],
    except: rule.except.flatMap(by(holders)),
  };
}

export function nodesIn({ who, except }: Rule): string[] {
  return [...who, ...except].filter((one) => one.startsWith(NODE)).map((one) => one.slice(NODE.length));
}

function united(one: Allowance, other: Allowance): Allowance {
  const writable = Object.entries(one.dev ?? {}).filter(([, right]) => right === "write");
  return {
    net: [...one.net ?? [], ...other.net ?? []],
    listen: [...one.listen ?? [], ...other.listen ?? []],
    cpu: one.cpu || other.cpu,
    dev: { ...one.dev, ...other.dev, ...Object.fromEntries(writable) },
  };
}
