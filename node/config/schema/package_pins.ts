/**
 * How lux9.yaml pins packages: by the path of their folder in the home, which ends in their hash. So a swap, its failed
 * probation and a rollback change the pin together with the code. Every node loads this file.
 */
import { z } from "zod";

export const REGISTRY_NAME = /^[a-z][a-z0-9-]{0,31}$/;
const FOLDER = /^packages\/([a-z][a-z0-9-]*)\/([a-z][a-z0-9-]*)@([\w.-]+)\/([0-9a-f]{64})(?=\/|$)/;

/** In the folder of an installed translator that a pin put there. It holds the package's folder. */
export const PIN_FILE = ".package";

/** In the folder of an installed translator that came from a trusted node. It is JSON, with `node` and the hashes `modules`. */
export const PUBLISHER_FILE = ".publisher";

export interface Pin {
  readonly registry: string;
  readonly name: string;
  readonly version: string;
  readonly hash: string;
}

const name = z.string().regex(REGISTRY_NAME, "must be lower-case letters, digits and -, at most 32");

export const PACKAGE_KEYS = {
  registries: z.lazy(() =>
    z.record(
      name,
      z.strictObject({
        source: z.string().min(1).max(4096),
        root: z.string().regex(/^[0-9a-f]{64}$/, "must be the 64 digits of the registry's fingerprint"),
      }),
    )
  ).optional(),
  translators: z.lazy(() =>
    z.record(
      name,
      z.string().max(300).refine((path) => FOLDER.exec(path)?.[0] === path, {
        error: "must be as lux9 registry install wrote it",
      }),
    )
  ).optional(),
};

/** Relative to the home. */
export function packageFolder({ registry, name, version, hash }: Pin): string {
  return `packages/${registry}/${name}@${version}/${hash}`;
}

/** The package that a path of lux9.yaml is in, if any. */
export function pinIn(path: string | undefined): Pin | undefined {
  const [found, registry, name, version, hash] = FOLDER.exec(path ?? "") ?? [];
  return found === undefined ? undefined : { registry, name, version, hash };
}
