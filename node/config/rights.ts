import { rightsOf } from "./schema/allow.ts";
import type { Config } from "./schema/config.ts";

/** With the keys of services that give rights. */
type WithRights = Config & {
  readonly translatorsFrom?: readonly string[];
  readonly withoutLandlock?: readonly string[];
  readonly devices?: object;
  readonly links?: readonly { file: string; trusted?: boolean }[];
};

/** The keys of `lux9.yaml` that give rights, each with a text for every right that can be withdrawn alone. */
const RIGHTS: Readonly<Record<string, (config: WithRights) => string[]>> = {
  export: ({ export: rules = [] }) =>
    rules.flatMap(({ path, to, write, compute, require }) => {
      const verbs = ["read", ...write ? ["change"] : [], ...compute ? ["compute with"] : []];
      const levels = [
        "",
        ...require === "tpm" ? [] : [" without a TPM"],
        ...require ? [] : [" without attesting"],
      ];
      return to.flatMap((node) =>
        verbs.flatMap((verb) => levels.map((level) => `${node} may ${verb} ${path}${level}`))
      );
    }),
  allow: ({ allow = {} }) =>
    Object.entries(allow).flatMap(([who, one]) =>
      [...rightsOf(one), ...Object.keys(one.dev ?? {}).map((name) => `read /dev/${name}`)]
        .map((right) => `${who} may ${right}`)
    ),
  users: ({ users }) =>
    Object.entries(users).flatMap(([name, { uid, groups }]) => [
      `${name} has uid ${uid}`,
      ...groups.map((group) => `${name} is in ${group}`),
    ]),
  groups: ({ groups }) => Object.entries(groups).map(([name, gid]) => `${name} has gid ${gid}`),
  translatorsFrom: ({ translatorsFrom = [] }) => [...translatorsFrom],
  listen: ({ listen }) => listen,
  http: ({ http = [] }) => http,
  devices: ({ devices = {} }) => Object.keys(devices),
  withoutLandlock: ({ withoutLandlock = [] }) => [...withoutLandlock],
  links: ({ links = [] }) => links.flatMap(({ file, trusted }) => trusted ? [file] : []),
  servers: ({ servers = {} }) =>
    Object.entries(servers).flatMap(([name, { grants: { tree = [], ...grants } = {}, openTo }]) => {
      const paths = tree.flatMap(({ path, write }) => write ? [path, `${path}:write`] : [path]);
      return Object.entries({ runs: true, openTo, tree: paths, ...grants })
        .flatMap(([kind, values]) => [values || []].flat().map((value) => `${name} ${kind} ${value}`));
    }),
};

export const RIGHT_KEYS: readonly string[] = Object.keys(RIGHTS);

/** The keys in which `next` lacks a right that `before` gives. */
export function narrowedKeys(before: Config, next: Config): string[] {
  return Object.keys(RIGHTS).filter((key) =>
    !new Set(RIGHTS[key](before)).isSubsetOf(new Set(RIGHTS[key](next)))
  );
}

/** The rights that `next` gives and `before` does not, each behind its key. One that another listed right implies is left out. */
export function addedRights(before: Config, next: Config): string[] {
  return Object.entries(RIGHTS).flatMap(([key, rightsIn]) => {
    const added = new Set(rightsIn(next)).difference(new Set(rightsIn(before)));
    const isImplied = (right: string) => {
      const plain = right.replace(/ without (a TPM|attesting)$/, "");
      return plain !== right && added.has(plain);
    };
    return [...added].filter((right) => !isImplied(right)).map((right) => `${key}: ${right}`);
  });
}

/** Whether `next` withdraws rights, gives none, and differs only in these keys. */
export function isWithdrawal(before: Config, next: Config, keys = Object.keys(RIGHTS)): boolean {
  const restOf = (config: Config) =>
    JSON.stringify(
      Object.entries({ ...config, mounts: config.mounts.map(({ place: _, ...mount }) => mount) })
        .filter(([key]) => !keys.includes(key)),
    );
  return narrowedKeys(before, next).length > 0 && narrowedKeys(next, before).length === 0 &&
    restOf(before) === restOf(next);
}
