/** Decides what a sandbox gets besides its binds: a user, an environment, and empty folders to write in. */
import { hostname } from "node:os";
import { isWithin, joinPath, NineError } from "../../os/mod.ts";
import type { Mount } from "./layout.ts";
import { readResolverFile } from "./resolver_files.ts";
import { STAGE } from "./steps.ts";

const PATH_DEFAULT = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

export interface Furnishing {
  readonly env: Readonly<Record<string, string>>;
  readonly folders: readonly string[];
  readonly texts: Readonly<Record<string, string>>;
  readonly mounts: readonly Mount[];
}

/** A bind at or above one of these places replaces it. */
export async function furnish(
  given: Readonly<Record<string, string>>,
  targets: readonly string[],
  hasNetwork: boolean,
): Promise<Furnishing> {
  for (const [name, value] of Object.entries(given)) {
    if (!/^[^=\0]+$/.test(name) || value.includes("\0")) {
      throw new NineError("EINVAL", `The variable ${JSON.stringify(name)} has a NUL, or = in its name`);
    }
  }
  const user = /^[\w.-]{1,32}$/.test(given.USER ?? "") ? given.USER : Deno.uid() === 0 ? "root" : "user";
  const env = { PATH: PATH_DEFAULT, USER: user, LOGNAME: user, HOME: `/home/${user}`, ...given };
  const home = /^\/[^:\n]+$/.test(env.HOME) && !/^\/(dev|proc)(\/|$)/.test(joinPath(env.HOME))
    ? joinPath(env.HOME)
    : "/tmp";
  const texts = {
    passwd: `${user}:x:${Deno.uid()}:${Deno.gid()}::${home}:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n`,
    group: `${user}:x:${Deno.gid()}:\nnogroup:x:65534:\n`,
    ...hasNetwork
      ? { hosts: await readResolverFile("hosts"), "resolv.conf": await readResolverFile("resolv.conf") }
      : { hosts: `127.0.0.1 localhost ${hostname()}\n::1 localhost\n` },
  };
  const isFree = (path: string) => !targets.some((target) => isWithin(path, target));
  const scratch = [...new Set(["/tmp", "/var/tmp", "/run", "/dev/shm", home])].filter((path) =>
    path !== "/" && isFree(path)
  );
  const mount = (name: string, target: string, isDirectory: boolean): Mount => (
    { source: `${STAGE}/${name}`, target, isDirectory, readOnly: !isDirectory }
  );
  return {
    env,
    texts,
    folders: scratch.map((_, i) => `scratch${i}`),
    mounts: [
      ...scratch.map((target, i) => mount(`scratch${i}`, target, true)),
      ...Object.keys(texts).filter((name) => isFree(`/etc/${name}`)).map((name) =>
        mount(name, `/etc/${name}`, false)
      ),
    ],
  };
}
