/** Daemons of Debian that run on a host of the lab. Their packages are unpacked, never installed, so no service starts. */
import { mustRun, run, which } from "../interop/command.ts";
import { cacheFolder, exists, madeOnce } from "../interop/guest/cache.ts";
import type { Network } from "./network.ts";

/** Why a package cannot be had, or undefined. Downloads nothing. */
export async function packageMissing(name: string): Promise<string | undefined> {
  if (exists(`${cacheFolder("debian")}/${name}`)) return undefined;
  if (!which("apt-get") || !which("dpkg")) return `needs Debian's apt-get and dpkg to bring ${name}`;
  const { code } = await run("apt-cache", ["show", name]);
  return code === 0 ? undefined : `apt knows no ${name} (apt-get update first)`;
}

/** The path of a package's program. */
export async function programOf(name: string, program: string): Promise<string> {
  const folder = await madeOnce(`${cacheFolder("debian")}/${name}`, async (folder) => {
    await Deno.mkdir(folder);
    await mustRun("sh", ["-ec", 'apt-get download -q "$0"; dpkg -x ./*.deb .; rm ./*.deb', name], {
      cwd: folder,
      timeoutMs: 300_000,
    });
  });
  return [`${folder}/usr/sbin/${program}`, `${folder}/usr/bin/${program}`].find(exists)!;
}

/** Starts a program that stays in the foreground. The network kills it at the latest when it is removed. */
export function startOn(network: Network, host: string, words: readonly string[]): { kill(): Promise<void> } {
  const [program, ...args] = [...network.on(host), ...words];
  const child = new Deno.Command(program, { args, stdin: "null", stdout: "null", stderr: "null" }).spawn();
  return {
    async kill() {
      child.kill("SIGKILL");
      await child.status;
    },
  };
}

/** Runs a shell script on a host, with `words` as $0, $1 and so on. */
export function shellOn(network: Network, host: string, script: string, ...words: string[]): Promise<string> {
  const [program, ...args] = [...network.on(host), "sh", "-ec", script, ...words];
  return mustRun(program, args, { env: { PATH: `${Deno.env.get("PATH")}:/usr/sbin:/sbin` } });
}

/** Joins two hosts by a wire, which is the interface `name` on both. */
export async function wire(network: Network, name: string, one: string, other: string): Promise<void> {
  const namespace = network.on(other)[1].split("/").at(-1)!;
  const script =
    'ip link add "$0" type veth peer name "$0" netns "$1"; ip link set "$0" up; ip -n "$1" link set "$0" up';
  await shellOn(network, one, script, name, namespace);
}
