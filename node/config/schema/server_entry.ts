import { z } from "zod";
import { duration } from "../../../lib/amount_schemas.ts";
import { GRANTS, LIMITS, parseAddress } from "../../../lib/supervisor/confine/schema.ts";
import { VOLUME_NAME, VOLUME_NAME_PROBLEM } from "../../home/mod.ts";
import { BUILT_IN_SERVERS } from "./built_in_servers.ts";

/** Names of /proc that are the node's own. */
const RESERVED = /^(node|http|relay|state-.*)$/;

export const SERVER_NAME = z.string().regex(VOLUME_NAME, VOLUME_NAME_PROBLEM)
  .refine((name) => !RESERVED.test(name), "is a name of the node's own in /proc: choose another");

const treePath = z.string().max(4096).regex(
  /^(\/|(\/(?!\.\.?(\/|$))[^/]+)+)$/,
  "must be an absolute path in the tree, as /weather, without . and .. or a slash at its end",
);
const word = z.string().max(4096).regex(/^[^\0]*$/, "must have no NUL");

function entrySchema() {
  return z.strictObject({
    module: word.min(1).optional(),
    exec: z.array(word).min(1).max(256).optional(),
    builtin: z.enum(BUILT_IN_SERVERS).optional(),
    /** The digest of the code when it was added. */
    version: z.string().regex(/^[0-9a-f]{8,64}$/, "must be as lux9 server add wrote it, or absent")
      .optional(),
    at: treePath.refine((at) => !/^\/($|(ctl|configuration|servers\.ctl)(\/|$))/.test(at), {
      error: "would hide the files that command the node: choose another path",
    }).optional(),
    aname: word.optional(),
    plainFiles: z.boolean().optional(),
    options: z.record(z.string(), z.unknown()).optional(),
    /** Changed options go to the module's `configure`, and the process stays. */
    liveOptions: z.boolean().optional(),
    needs: z.array(SERVER_NAME).max(64).optional(),
    lazy: z.boolean().optional(),
    idleSeconds: duration("s", z.number().min(0.1).max(1_000_000)).optional(),
    hangSeconds: duration("s", z.number().min(0.1).max(100_000)).optional(),
    spare: z.boolean().optional(),
    probation: duration("s", z.number().min(0).max(100_000)).optional(),
    openTo: z.array(z.enum(["peers", "translators"])).max(2).optional(),
    grants: GRANTS.extend({
      tree: z.array(z.strictObject({ path: treePath, write: z.boolean().default(false) })).max(256)
        .optional(),
      secrets: z.array(z.string().regex(VOLUME_NAME, VOLUME_NAME_PROBLEM)).max(16).optional(),
    }).optional(),
    limits: LIMITS.optional(),
  }).refine(
    ({ module, exec, builtin }) => [module, exec, builtin].filter(Boolean).length === 1,
    "must have exactly one of module, exec and builtin",
  );
}

/** A server of `lux9.yaml`. The schema is built at its first use: most nodes have no server. */
export const SERVER_ENTRY = z.lazy(entrySchema);
export type ServerEntry = z.infer<typeof SERVER_ENTRY>;

/** The key `servers`. */
export const SERVERS = z.record(SERVER_NAME, SERVER_ENTRY).superRefine((all, context) => {
  const refuse = (path: PropertyKey[], message: string) =>
    context.addIssue({ code: "custom", path, message });
  const names = Object.keys(all);
  if (names.length > 256) return refuse([], `has ${names.length} servers; the limit is 256`);
  const listeners = new Map<number | undefined, { name: string; address: string }[]>();
  for (const [name, { at, needs = [], grants }] of Object.entries(all)) {
    // For swaps, listeners have SO_REUSEPORT: the kernel would deal the connections out to both servers.
    for (const address of grants?.listen ?? []) {
      const port = parseAddress(address)?.port;
      const onPort = listeners.get(port) ?? [];
      const other = onPort.find((one) => one.name !== name && overlap(one.address, address));
      if (other) refuse([name, "grants", "listen"], `${other.name} listens on ${other.address} already`);
      else listeners.set(port, [...onPort, { name, address }]);
    }
    const first = names.find((other) => all[other].at === at);
    if (at !== undefined && first !== name) refuse([name, "at"], `is the path of ${first} already`);
    const missing = needs.find((need) => !names.includes(need));
    if (missing) refuse([name, "needs"], `names ${missing}, which is not in servers`);
    const reached = new Set(needs);
    for (const need of reached) for (const next of all[need]?.needs ?? []) reached.add(next);
    if (reached.has(name)) refuse([name, "needs"], `leads back to ${name}, so it could never start`);
  }
}).optional();

/** Whether two listeners on one port would get connections to the same host. */
function overlap(...addresses: [string, string]): boolean {
  const [a, b] = addresses.map(parseAddress);
  if (!a || !b) return false;
  const covers = (wide: string, host: string) => wide === "::" || wide === "0.0.0.0" && !host.includes(":");
  return a.host === b.host || covers(a.host, b.host) || covers(b.host, a.host);
}

const INTERPRETER = /(^|\/)(python|perl|ruby|lua|php|node|bash|sh)[\d.]*$/;

/** Which word of `exec` is the server's own code: the script of a common interpreter, or else the program. */
export function codeIndex([program, ...words]: readonly string[]): number {
  const interpreter = INTERPRETER.exec(program)?.[2];
  // Python's flags without a value, such as the -u that servers on standard output often have.
  const at = words.findIndex((word) => interpreter !== "python" || !/^-[bBEIOPqsSu]+$/.test(word));
  return interpreter && at >= 0 && !words[at].startsWith("-") ? at + 1 : 0;
}
