import { z } from "zod";
import { NineError } from "../../os/mod.ts";
import { readJson } from "./read_json.ts";
import type { Resolver } from "./resolver.ts";

/** At the top of a version or published package that has npm packages, in the format of deno.lock. */
export const LOCK_FILE = "lux9-lock.json";

/** NAME@VERSION, and then its peers. Both become names of folders. */
const PACKAGE_ID = /^((?:@\w[\w.~-]*\/)?\w[\w.~-]*@\d[A-Za-z\d.+-]*)(_|$)/;
const NAMES = z.array(z.string()).optional();

/** It drops each package's `tarball`. That URL names the author's mirror, and may contain credentials. */
export const LOCK = z.object({
  version: z.literal("5"),
  specifiers: z.record(z.string(), z.string()).default({}),
  npm: z.record(
    z.string().regex(PACKAGE_ID),
    z.object({
      integrity: z.string().optional(),
      dependencies: NAMES,
      optionalDependencies: NAMES,
      optionalPeers: NAMES,
      os: NAMES,
      cpu: NAMES,
      scripts: z.boolean().optional(),
    }),
  ).default({}),
});
export type Lock = z.infer<typeof LOCK>;

/** The lock without the project's other packages, such as its tools. */
export function lockOfOnly(lock: Lock, ids: ReadonlySet<string>): Lock {
  const specifiers = Object.entries(lock.specifiers).filter(([specifier, version]) =>
    ids.has(`${/^npm:(.[^@]*)/.exec(specifier)?.[1]}@${version}`)
  );
  return {
    version: lock.version,
    specifiers: Object.fromEntries(specifiers),
    npm: Object.fromEntries(Object.entries(lock.npm).filter(([id]) => ids.has(id))),
  };
}

/** Asks the registry where a lock's archives are, and gives that lock to the resolver. Some registries do not use npm's paths. */
export async function findArchives(lock: Lock, resolver: Resolver): Promise<void> {
  const releaseOf = (id: string) => PACKAGE_ID.exec(id)?.[1];
  await Deno.remove(resolver.lockFile);
  const wanted = Object.keys(lock.npm).map((id) => `npm:${releaseOf(id)}`);
  await resolver.run("install", ["--lockfile-only", "--entrypoint", ...wanted]);
  const found = await readJson(ARCHIVES, resolver.lockFile);
  const archives = new Map(Object.entries(found?.npm ?? {}).map(([id, one]) => [releaseOf(id), one]));
  const npm = Object.entries(lock.npm).map(([id, locked]) => {
    const archive = archives.get(releaseOf(id));
    if (archive?.integrity === locked.integrity) return [id, { ...locked, ...archive }];
    throw new NineError(
      "EPERM",
      `The npm registry's ${
        releaseOf(id)
      } does not have the checksum that the server was published with: check your mirror`,
    );
  });
  await Deno.writeTextFile(resolver.lockFile, JSON.stringify({ ...lock, npm: Object.fromEntries(npm) }));
}

const ARCHIVES = z.object({
  npm: z.record(z.string(), z.object({ integrity: z.string().optional(), tarball: z.string().optional() })),
});
