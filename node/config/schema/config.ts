import { z } from "zod";
import { duration, rate, size } from "../../../lib/amount_schemas.ts";
import { errnoOf, NineError, parseAddress, reasonOf } from "../../../9p/mod.ts";
import { checkedYaml, yamlText } from "../../../lib/yaml/mod.ts";
import { ALLOW } from "./allow.ts";
import { CONFIG_BYTES_MAX, configFileOf, readConfigFile } from "./config_file.ts";
import { parseHttpListen } from "./http_listen.ts";
import { parseListen } from "./listen.ts";
import { SERVERS } from "./server_entry.ts";
import { VOLUME_NAME, VOLUME_NAME_PROBLEM } from "../../home/mod.ts";

const path = z.string().startsWith("/", "must be an absolute path in the tree, as /data").max(4096);
const order = z.enum(["replace", "before", "after"]).default("replace");
const id = z.number().int().min(0).max(0xfffffffe);
const name = z.string().min(1).max(255).regex(
  /^[^\s:,/]+$/,
  "must have no blanks, colons, commas or slashes",
);

const volume = z.string().regex(VOLUME_NAME, VOLUME_NAME_PROBLEM);

/** As `MergeRules` of the tree takes them. */
const globs = z.array(z.string().max(255).regex(/^!?[^!]/, "must be a glob, optionally with a ! in front"))
  .max(
    256,
  );

const local = z.strictObject({
  volume,
  folders: z.array(
    z.string().max(250).regex(/^!?\/?[^!/]/, "must be a glob of folders, as node_modules or /target"),
  ).max(256),
});

/** The options of `lux9 subscribe`. */
const subscription = z.strictObject({
  volume,
  as: volume.optional(),
  at: path.optional(),
  contents: z.enum(["whole", "on-demand"]).optional(),
  paused: z.boolean().optional(),
  receiveOnly: z.boolean().optional(),
});

/** The options of `lux9 share`. */
const share = z.strictObject({
  volume,
  with: z.array(z.string().regex(VOLUME_NAME, `a node's name ${VOLUME_NAME_PROBLEM}`)).min(1).max(1000)
    .optional(),
  readOnly: z.boolean().optional(),
  require: z.enum(["self-reported", "tpm"]).optional(),
});

const days = duration("d", z.number().min(0).max(100_000));
/** `bytesMax: null` lifts the node's bound for one volume. */
const retention = z.strictObject({
  everything: days,
  hourly: days,
  daily: days,
  bytesMax: size(z.number().int().min(0)).nullable(),
}).partial();

/** `order` and `create` are those of bind(1). */
const where = { at: path, order, create: z.boolean().optional(), skipAway: z.boolean().optional() };
const isolated = z.boolean().optional();
const mount = z.union([
  z.strictObject({ ...where, host: z.string().min(1).max(4096), isolated }),
  z.strictObject({
    ...where,
    volume,
    durable: z.literal("clunk", { error: 'must be "clunk" or absent' }).optional(),
  }),
  z.strictObject({
    ...where,
    mem: z.strictObject({ bytesMax: size(z.number().int().positive()).optional() }),
    isolated,
  }),
  z.strictObject({ ...where, import: z.string().min(1).max(4096), aname: z.string().max(4096).default("") }),
  z.strictObject({ ...where, bind: path }),
], { error: "must have at, and one of volume (maybe with durable: clunk), host, mem, import or bind" });

const exported = z.strictObject({
  path: path.refine((text) => !/\/\.{0,2}\//.test(`${text}/`) || text === "/", {
    error: "must have no empty names, . and .., and no slash at its end",
  }),
  to: z.array(z.string().regex(VOLUME_NAME, `a node's name ${VOLUME_NAME_PROBLEM}`)).min(
    1,
    "must name the nodes that see it",
  ).max(1000),
  write: z.boolean().default(false),
  compute: z.boolean().default(false),
  require: z.enum(["self-reported", "tpm"]).optional(),
});

/** Addresses are dial strings. Port 0 is one that is free. */
const dial = z.string().max(300).refine(isTcp, "must be an address as tcp!HOST!PORT");
const mesh = z.strictObject({
  listen: z.array(dial).max(16).optional(),
  announce: z.array(dial).max(16).optional(),
  relay: z.boolean().optional(),
  discover: z.boolean().optional(),
  upnp: z.boolean().optional(),
  tpm: z.string().max(4096).startsWith("/", "must be the path of a TPM, as /dev/tpmrm0").optional(),
  /** Limits the sync traffic of each connection to a peer. Below the minimum, messages would time out. */
  bytesPerSecond: rate(z.number().int().min(50_000, "must be at least 50000")).optional(),
  /** False exempts machines in the local network from that limit. */
  limitLan: z.boolean().optional(),
  /** True applies that limit to all uploads to buckets together. */
  limitBuckets: z.boolean().optional(),
});

/** The keys that the node's core reads, or commands without a node. Every other key has its schema in its service. */
export const KEYS = {
  listen: z.array(textFor(parseListen)).max(64).default([]),
  http: z.array(textFor(parseHttpListen)).max(16).optional(),
  mounts: z.array(mount).max(1000).default([]),
  servers: SERVERS,
  retention: retention.optional(),
  volumes: z.array(z.strictObject({ volume, retention: retention.optional() })).max(1000).optional(),
  shares: z.array(share).max(1000).refine(
    (all) => new Set(all.map(({ volume }) => volume)).size === all.length,
    "must name each volume once",
  ).optional(),
  subscriptions: z.array(subscription).max(1000).superRefine((all, context) => {
    for (const [i, one] of all.entries()) {
      const twin = all.slice(0, i).find((other) =>
        other.volume === one.volume || (other.as ?? other.volume) === (one.as ?? one.volume)
      );
      if (twin) {
        context.addIssue({
          code: "custom",
          path: [i],
          message: `names the same volume as the subscription to ${twin.volume}`,
        });
      }
    }
  }).optional(),
  copies: z.strictObject({ days }).optional(),
  merge: globs.optional(),
  local: z.array(local).max(1000).optional(),
  mesh: mesh.optional(),
  export: z.array(exported).max(1000).optional(),
  allow: ALLOW,
  audit: z.strictObject({
    owner: z.boolean().optional(),
    fileBytes: size(z.number().int().min(4096).max(2 ** 30)).optional(),
    files: z.number().int().min(2).max(100).optional(),
  }).optional(),
  users: z.record(name, z.strictObject({ uid: id, groups: z.array(name).max(100).default([]) })).default({}),
  groups: z.record(name, id).default({}),
};

/** The schema of `export` that refuses paths at or below these top-level names. */
export function exportsOutside(names: readonly string[]): z.ZodType {
  const outside = exported.shape.path.refine((text) => !names.includes(text.split("/")[1]), {
    error: (issue) =>
      `${issue.input} is not for other nodes: export files, with compute: true to have translators run on them`,
  });
  return z.array(exported.extend({ path: outside })).max(1000).optional();
}

/** Top-level keys with their schemas. */
export type ConfigKeys = z.ZodRawShape;
/** The home's `lux9.yaml`. */
export type Config = Omit<z.infer<z.ZodObject<typeof KEYS>>, "mounts"> & {
  readonly mounts: readonly MountConfig[];
};
/** The same with the keys that a service declares. */
export type ConfigWith<Keys> =
  & Config
  & {
    readonly [Key in keyof Keys as string extends Key ? never : Key extends keyof Config ? never : Key]:
      z.output<Keys[Key]>;
  };
/** `place` is its `FILE:LINE:COLUMN`, for errors that are found later. */
export type MountConfig = z.infer<typeof mount> & { readonly place: string };
/** The rights of members of the mesh below a path of this node's tree. */
export type ExportConfig = Readonly<z.infer<typeof exported>>;
export type RetentionConfig = Readonly<z.infer<typeof retention>>;

/** Checks the text of a `lux9.yaml`; EINVAL with file, line and column of each thing that is wrong. */
export function parseConfig(text: string | Uint8Array, file = "lux9.yaml", keys: ConfigKeys = KEYS): Config {
  return parseBy(z.strictObject(keys as typeof KEYS), text, file);
}

const sources = new WeakMap<Config, { readonly text: string; place(path: readonly PropertyKey[]): string }>();

function parseBy(schema: z.ZodObject<typeof KEYS>, source: string | Uint8Array, file: string): Config {
  const text = typeof source === "string" ? source : yamlText(source);
  const { value, place } = checkedYaml(schema, text, file, CONFIG_BYTES_MAX);
  const config = {
    ...value,
    mounts: value.mounts.map((one, i) => ({ ...one, place: place(["mounts", i]) })),
  };
  sources.set(config, { text, place });
  return config;
}

/** The text that a configuration was parsed from. */
export function textOf(config: Config): string {
  return sources.get(config)!.text;
}

/** The error `thrown`, with the file, line and column of the value at `path`, as `["listen", 0]`. */
export function refusal(
  config: Config,
  path: readonly PropertyKey[],
  thrown: unknown,
  about?: string,
): NineError {
  return new NineError(
    errnoOf(thrown),
    `${sources.get(config)?.place(path) ?? "lux9.yaml"}: ${about ? `${about}: ` : ""}${reasonOf(thrown)}`,
  );
}

/**
 * Reads a home's `lux9.yaml`; all defaults if there is none. Without the `keys` of all services, other keys
 * than `KEYS` are passed over, so that a command need not load the services.
 */
export function readConfig(home: string, keys?: ConfigKeys, file = configFileOf(home)): Config {
  const bytes = readConfigFile(file) ?? "";
  return keys ? parseConfig(bytes, file, keys) : parseBy(z.object(KEYS), bytes, file);
}

function isTcp(text: string): boolean {
  try {
    return parseAddress(text).net === "tcp";
  } catch {
    return false;
  }
}

/** A string that `parse` accepts. Its exception becomes the message. */
function textFor(parse: (text: string) => unknown): z.ZodString {
  return z.string().max(4096).superRefine((text, context) => {
    try {
      parse(text);
    } catch (thrown) {
      context.addIssue((thrown as Error).message);
    }
  });
}
