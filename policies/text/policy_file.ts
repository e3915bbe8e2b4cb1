import { z } from "zod";
import { checkedYaml, yamlText } from "../../lib/yaml/mod.ts";
import { NineError } from "../../os/mod.ts";
import { type Action, ACTIONS, type Rule, splitPath } from "../mod.ts";

export const POLICY_BYTES_MAX = 256 * 1024;

/** A question to the policy: may this subject do this at this path? */
export interface Request {
  readonly who: string;
  readonly may: Action;
  readonly path: string;
}

export interface Expectation extends Request {
  /** `allow` holds wherever the policies do not deny: the permission bits are not looked at. */
  readonly is: "allow" | "deny";
  /** `FILE:LINE:COLUMN` */
  readonly place: string;
}

export interface PolicyFile {
  readonly rules: readonly Rule[];
  readonly expectations: readonly Expectation[];
}

const WHO =
  /^(?:(?:group:|node:)?[^\s:,;/*"'“”‘’]+|uid:\d+|group:gid:\d+|node:\*|role:(?:admin|member|reader|relay))$/;
const WHO_PROBLEM =
  "must be a user's name, group:NAME, node:NAME, node:*, role:admin|member|reader|relay or everyone; write several as [a, b]";
const agreedWho = z.string({ error: WHO_PROBLEM }).max(255).regex(WHO, WHO_PROBLEM);
/** Only a node's own policies can name its servers. */
const LOCAL_WHO = new RegExp(WHO.source.replace("group:|node:", "group:|node:|srv:"));
const LOCAL_WHO_PROBLEM = WHO_PROBLEM.replace("node:NAME", "srv:NAME, node:NAME");
const localWho = z.string({ error: LOCAL_WHO_PROBLEM }).max(255).regex(LOCAL_WHO, LOCAL_WHO_PROBLEM);

const path = z.string().max(4096).startsWith("/", "must be an absolute path in the tree, as /data")
  .refine((text) => !splitPath(text).some((name) => name === "." || name === ".."), "must have no . and ..");

/** A glob that means something else elsewhere is refused: a deny that silently matches nothing protects nothing. */
const glob = path
  .refine(
    (text) => !/[[{\\]/.test(unescaped(text)),
    "has [, { or \\: the wildcards are *, ? and **; write \\[, \\{ or \\\\ for the character",
  )
  .refine(
    (text) => !/[^/]\*\*|\*\*[^/]/.test(unescaped(text)),
    "must have ** as a whole name, as /data/**/*.key",
  )
  .refine(
    (text) => !/,\s*\/|\s\/|\s$/.test(unescaped(text)),
    "has a name that ends in a blank or comma: write several paths as [/a, /b], or \\ before the character",
  );

function unescaped(glob: string): string {
  return glob.replace(/\\[*?[\]{}\\,\s]/g, "_");
}

/** One value, or a list of them. */
function some<S extends z.ZodType>(one: S) {
  return z.preprocess(
    (value) => value === undefined || Array.isArray(value) ? value : [value],
    z.array(one).min(1).max(100),
  );
}

function schemasOf(known: readonly Action[], who: z.ZodString) {
  const actions = some(z.enum([...known, "all"]));
  const rule = z.strictObject({
    allow: actions.optional(),
    deny: actions.optional(),
    audit: some(z.literal("read", { error: "must be read: changes are always recorded" })).optional(),
    who: some(who),
    except: some(who).optional(),
    path: some(glob),
    reason: z.string().trim().min(1).max(500).optional(),
  }).refine(
    ({ allow, deny, audit }) => [allow, deny, audit].filter(Boolean).length === 1,
    "must have exactly one of allow, deny and audit",
  );
  const request = z.strictObject({ who, may: z.enum(known), path });
  const file = z.strictObject({
    rules: z.array(rule).max(2000).optional(),
    expect: z.array(request.extend({ is: z.enum(["allow", "deny"]) })).max(2000).default([]),
  });
  return { request, file };
}

const LOCAL = schemasOf(ACTIONS, localWho);
const AGREED = schemasOf(ACTIONS, agreedWho);
/** The first rule set, by which the stored history of `/agreed` is replayed. A refusal is part of that state, so its messages must never change. */
const FIRST_AGREED = schemasOf(ACTIONS.filter((action) => action !== "borrow"), agreedWho);

/** Whether a file of that name holds a policy. Editors keep other files beside it. */
export function isPolicyName(name: string): boolean {
  return /^[^./][^/]*\.ya?ml$/i.test(name);
}

/** Reads a policy. EFBIG, or EINVAL with file, line and column of each thing that is wrong. */
export function parsePolicy(
  file: string,
  text: string | Uint8Array,
  isAgreed = false,
  knowsBorrow = true,
): PolicyFile {
  const schemas = !isAgreed ? LOCAL : knowsBorrow ? AGREED : FIRST_AGREED;
  const { value, place } = checkedYaml(schemas.file, text, file, POLICY_BYTES_MAX);
  const { rules = [] } = value;
  const later = laterNames(text);
  return {
    rules: rules.map(({ allow, deny, audit, who, except = [], path, reason }, i) => ({
      effect: allow ? "allow" : deny ? "deny" : "audit",
      actions: ACTIONS.filter((action) =>
        (allow ?? deny ?? audit)!.some((one) => one === action || one === "all")
      ),
      who,
      except,
      paths: path,
      reason,
      isAgreed,
      ...later.length > 0 && { later },
      place: place(["rules", i]),
    })),
    expectations: value.expect.map((one, i) => ({ ...one, place: place(["expect", i]) })),
  };
}

/** The names in comments such as `# later: node:pi, alice`. */
function laterNames(text: string | Uint8Array): string[] {
  const source = typeof text === "string" ? text : yamlText(text);
  return [...source.matchAll(/(?<!\S)#[ \t]*later:(.*)/gi)].flatMap(([, names]) =>
    names.match(/[^\s,"'[\]]+/g) ?? []
  );
}

/** The length of a policy's list of rules. `parsePolicy` says what is wrong with an invalid text. */
export function countRules(text: Uint8Array): number | "no list" | "invalid" {
  try {
    return checkedYaml(LOCAL.file, text, "policy", POLICY_BYTES_MAX).value.rules?.length ?? "no list";
  } catch (thrown) {
    if (thrown instanceof NineError) return "invalid";
    throw thrown;
  }
}

/** Checks a request that was typed. EINVAL. */
export function parseRequest(typed: Record<keyof Request, string>): Request {
  const { data, error } = LOCAL.request.safeParse(typed);
  if (data) return data;
  const [{ path: [key], message }] = error.issues;
  const problem = key === "may" ? `must be one of ${ACTIONS.join(", ")}` : message;
  throw new NineError("EINVAL", `${JSON.stringify(typed[key as keyof Request])} ${problem}`);
}
