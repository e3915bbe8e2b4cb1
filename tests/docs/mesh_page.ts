import { join } from "node:path";
import { fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { guard } from "../interop/guard.ts";
import { TestNode } from "../support/node.ts";
import { slowness } from "../support/slowness.ts";
import { ROOT } from "./page.ts";
import { checkOutput, IS_RECORDING, readSessions } from "./check_output.ts";
import { matches, SHOWN_INVITATION } from "./masks.ts";

/** Nobody outside this machine is asked, and each node has a port of its own. */
const MESH = 'listen: ["tcp!127.0.0.1!0"], discover: false';
/** Commands that wait for what another node did. */
const LOOKS =
  /^(sleep 1; )?lux9 (cat|ls|subscribe|status --wait|mesh status|mesh voters|link ls|link diff)\b/;
/** Commands that read a synced folder, which another node may still be changing. */
const READS_FOLDER = /^(cat|ls|sort) ~\S*$/;
/** Pages name this backup disk. The test puts a temporary folder in its place. */
const SHOWN_DISK = "/media/usb";
const NEWS_MS = 15_000;
/** For the mounts that a failed session leaves. */
const UNMOUNT = 'grep -o " $1/[^ ]*" /proc/mounts | xargs -rn1 fusermount3 -uz';
const INVITATION = /lux9a[a-z2-7]{100,}/;

/**
 * Runs the sessions of a page that name a machine, on three nodes. `settings` adds to the key `mesh` of some.
 * With `hasUserFolders`, each machine has its own `~`. Several pages run in order on the same nodes.
 */
export async function checkMeshPage(
  t: Deno.TestContext,
  pages: string | readonly string[],
  settings: Readonly<Record<string, string>> = {},
  { hasUserFolders = false } = {},
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-docs-" });
  const userOf = (host: string): Record<string, string> => hasUserFolders ? { HOME: join(folder, host) } : {};
  await using nodes = new AsyncDisposableStack();
  nodes.defer(() => Deno.remove(folder, { recursive: true }));
  for (const host of ["alpha", "beta", "gamma"]) {
    const home = join(folder, host, "lux9");
    await Deno.mkdir(home, { recursive: true });
    const yaml = `mesh: {${[MESH, settings[host]].filter(Boolean).join(", ")}}\n`;
    nodes.use(await TestNode.start({ home, yaml, data: "volume", env: userOf(host) }));
  }
  nodes.use(guard(UNMOUNT, folder));
  nodes.defer(async () =>
    void await new Deno.Command("sh", { args: ["-c", UNMOUNT, "sh", folder] }).output()
  );
  /** The last one that was printed is what people copy. */
  let invitation = "";
  for (const { page, steps } of await readSessions(pages)) {
    if (steps[0].host === undefined) continue;
    const name = `${page}: the session at line ${steps[0].line}`;
    const missing = steps.some(({ command }) => /lux9 (vault )?mount/.test(command)) && fuseMissing();
    if (missing) {
      console.log(`SKIP ${name}: ${missing}`);
      await t.step({ name, ignore: true, fn() {} });
      continue;
    }
    await t.step(name, async () => {
      for (const step of steps) {
        const { host, command, expected } = step;
        const typed = command.replace(SHOWN_INVITATION, invitation);
        let printed = await run(typed, host!);
        // People type slower than news travels.
        const started = performance.now();
        while (
          (LOOKS.test(command) || READS_FOLDER.test(command)) && !(IS_RECORDING && expected === "") &&
          !matches(expected, printed) &&
          performance.now() - started < NEWS_MS * slowness()
        ) {
          // A change of voters ends with their list, and only the list is asked for again.
          printed = await run(typed.replace(/(?<=mesh voters) .*/, ""), host!);
        }
        await checkOutput(page, step, printed);
        invitation = INVITATION.exec(printed)?.[0] ?? invitation;
        const recovery = /^ {2}([0-9A-Z]{5}(-[0-9A-Z]{5})+)$/m.exec(printed);
        if (recovery !== null) await Deno.writeTextFile(join(folder, "recovery-key"), recovery[1]);
        const paperKey = /AGE-SECRET-KEY-\w+/.exec(printed);
        if (paperKey !== null) await Deno.writeTextFile(join(folder, "paper-key"), paperKey[0]);
      }
    });
  }

  async function run(command: string, host: string): Promise<string> {
    const disk = join(folder, "media-usb");
    const { stdout } = await new Deno.Command("sh", {
      args: ["-c", `exec 2>&1\n${command.replaceAll(SHOWN_DISK, disk)}`],
      cwd: folder,
      env: { ...userOf(host), XDG_DATA_HOME: join(folder, host), PATH: `${ROOT}:${Deno.env.get("PATH")}` },
      stdin: "null",
    }).output();
    return new TextDecoder().decode(stdout).replaceAll(disk, SHOWN_DISK);
  }
}
