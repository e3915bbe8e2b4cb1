/** docs/reference/policies.md, written down the slow and obvious way. It shares no code with `policies/`. */
import type { Random } from "../fuzz/random.ts";

export interface PlainRule {
  allow?: string[];
  deny?: string[];
  who: string;
  except?: string;
  path: string;
}

/** The words that name each user. */
export const NAMES: Record<string, string[]> = {
  ann: ["ann", "group:staff"],
  bob: ["bob", "group:staff"],
  eve: ["eve"],
  none: ["none"],
  "node:beta": ["node:beta", "node:*", "role:reader"],
};

/** What the rules say of a file with these paths; undefined if nothing. */
export function reference(
  rules: readonly PlainRule[],
  user: string,
  action: string,
  paths: readonly string[],
): "allow" | "deny" | undefined {
  let isAllowed = false;
  for (const { allow, deny, who, except, path } of rules) {
    if (who !== "everyone" && !NAMES[user].includes(who) || NAMES[user].includes(except!)) continue;
    const denies = deny?.includes(action) || deny?.includes("walk") && action !== "sync";
    const allows = allow?.includes(action) || allow?.includes("read") && action === "walk";
    if (!denies && !allows || !paths.some((one) => regexOf(path).test(one))) continue;
    if (denies) return "deny";
    if (user.startsWith("node:") || action === "sync") continue;
    if (user === "none" && who === "everyone" && !["walk", "read", "compute", "attach"].includes(action)) {
      continue;
    }
    isAllowed = true;
  }
  return isAllowed ? "allow" : undefined;
}

const regexes = new Map<string, RegExp>();

function regexOf(glob: string): RegExp {
  if (!regexes.has(glob)) {
    const names = glob.split("/").slice(1).map((name) =>
      name === "**"
        ? "(/[^/]+)*"
        : `/${name.replaceAll(".", "\\.").replaceAll("?", "[^/]").replaceAll("*", "[^/]*")}`
    );
    regexes.set(glob, new RegExp(`^${names.join("")}(/.*)?$`));
  }
  return regexes.get(glob)!;
}

export const ALL_ACTIONS = "walk read write create remove setattr bind compute sync attach".split(" ");

/** Rules whose globs are made from these paths. Few are wide, or all would be denied. */
export function randomRules(random: Random, count: number, paths: readonly string[]): PlainRule[] {
  const words = Object.values(NAMES).flat();
  const blur = (name: string) =>
    random.below(5) > 0 ? name : random.pick([
      "*",
      "**",
      `**/${name}`,
      `?${name.slice(1)}`,
      `*${name.slice(-2)}`,
      `${name[0]}*${name.at(-1)}`,
    ]);
  return Array.from({ length: count }, () => {
    const names = random.pick(paths).split("/").slice(1);
    if (random.below(20) === 0 && names.length > 3) names.pop();
    const last = names.length - 1;
    const path = names.map((name, i) => i === last && random.below(4) > 0 ? name : blur(name));
    // One name stays as it is.
    path[last - random.below(2)] = "";
    return {
      [random.pick(["allow", "deny"])]: [random.pick(ALL_ACTIONS)],
      who: random.pick([...words, "everyone"]),
      ...random.below(8) === 0 && { except: random.pick(words) },
      path: `/${path.map((name, i) => name || names[i]).join("/")}`,
    };
  });
}
