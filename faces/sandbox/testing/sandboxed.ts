/** Runs commands in a sandbox for tests. */
import { Buffer } from "node:buffer";
import { c, OPEN } from "../../../os/libc/mod.ts";
import { exists } from "../../../os/mod.ts";
import { type Sandbox, type SandboxOptions, startSandbox } from "../mod.ts";

/** Undefined where sandboxes with binds work. */
export const sandboxMissing: string | undefined = !exists("/usr/bin/bwrap")
  ? "needs the package bubblewrap"
  : !new Deno.Command("sh", {
      args: ["-c", "bwrap --unshare-all --bind / / --proc /proc true && : </dev/fuse"],
    })
      .outputSync().success
  ? "needs user namespaces and /dev/fuse"
  : undefined;

export function sandboxTest(name: string, test: (t: Deno.TestContext) => Promise<void>): void {
  if (sandboxMissing) console.log(`SKIP ${name}: ${sandboxMissing}`);
  Deno.test(
    name,
    { ignore: sandboxMissing !== undefined, sanitizeOps: false, sanitizeResources: false },
    test,
  );
}

/** Starts a shell script, whose two output streams `output` reads. */
export async function startScript(
  script: string,
  options: Partial<SandboxOptions> = {},
): Promise<Sandbox & { output(): string }> {
  const nothing = c.open(Buffer.from("/dev/null\0"), OPEN.RDONLY | OPEN.CLOEXEC, 0);
  const file = c.memfd_create(Buffer.from("output\0"), 1);
  const stdio = [nothing, file, file] as const;
  const sandbox = await startSandbox({
    name: "test",
    command: ["sh", "-c", script],
    binds: [],
    stdio,
    ...options,
  })
    .finally(() => c.close(nothing));
  return { ...sandbox, output: () => Deno.readTextFileSync(`/proc/self/fd/${file}`) };
}

export async function runScript(
  script: string,
  options: Partial<SandboxOptions> = {},
): Promise<{ code: number; reason?: string; output: string }> {
  const { exited, output } = await startScript(script, options);
  return { ...await exited, output: output() };
}
