/** The files, sockets and the process that the probes in testdata/ try to reach. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { Errno, exists } from "../../os/mod.ts";
import type { Grants } from "../../lib/supervisor/confine/mod.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { run } from "../support/lux9_command.ts";
import type { Ability } from "../support/skip.ts";
import { until } from "../support/slowness.ts";

/** Each may do what those before it may. */
export const ROLES = ["anybody", "granted", "unconfined"] as const;
export type Role = typeof ROLES[number];

/** The node has it, and no server may. */
export const VARIABLE = "LUX9_TEST_PRIVATE";

export const CC: Ability = { reason: "needs cc", isThere: () => exists("/usr/bin/cc") };

const REFUSALS: string[] = [Errno.EPERM, Errno.EACCES, Errno.EXDEV].map(String);
const testdata = (name: string) => fileURLToPath(new URL(`testdata/${name}`, import.meta.url));

export interface Scene extends AsyncDisposable {
  readonly native: string;
  readonly module: string;
  readonly home: string;
  /** For the node's own TCP listener, which `granted` is granted in vain. */
  readonly nodePort: number;
  /** Makes folders for one more probe, and gives its arguments and grants. */
  cast(role: Role): { words: string[]; grants: Grants };
}

/** Everything in it belongs to `uid`, so that permission bits refuse nothing. */
export async function setScene(uid: number): Promise<Scene> {
  await using stack = new AsyncDisposableStack();
  const root = stack.adopt(
    await Deno.makeTempDir({ prefix: "lux9-" }),
    (made) => Deno.remove(made, { recursive: true }),
  );
  const gid = uid === Deno.uid() ? Deno.gid()! : uid;
  const own = (path: string) => (Deno.chownSync(path, uid, gid), path);
  const folder = (path: string) => (Deno.mkdirSync(path), own(path));
  own(root);
  await run("cc", "-pthread", "-o", `${root}/probe`, testdata("probe.c"));
  Deno.copyFileSync(testdata("probe/main.ts"), `${folder(`${root}/module`)}/main.ts`);
  const port = freePort();
  const otherPort = freePort();
  const nodePort = freePort();
  stack.use(Deno.listen({ hostname: "127.0.0.1", port }));
  stack.use(Deno.listen({ hostname: "127.0.0.2", port }));
  stack.use(Deno.listen({ hostname: "127.0.0.1", port: otherPort }));
  stack.use(Deno.listen({ transport: "unix", path: `${root}/socket` }));
  const other = stack.use(new Deno.Command("sleep", { args: ["1000"], uid, gid }).spawn());
  const home = folder(`${root}/home`);
  let count = 0;
  const kept = stack.move();
  return {
    native: own(`${root}/probe`),
    module: `${root}/module/main.ts`,
    home,
    nodePort,
    cast(role) {
      const scene = folder(`${root}/${++count}`);
      for (const name of ["readable", "writable", "outside"]) {
        folder(`${scene}/${name}`);
        for (const file of ["file", "spare", "movable"].map((file) => `${scene}/${name}/${file}`)) {
          Deno.writeTextFileSync(file, "text");
          own(file);
        }
      }
      Deno.symlinkSync("../outside/file", `${scene}/writable/out`);
      const listenPort = freePort();
      const granted = {
        read: [`${scene}/readable`],
        write: [`${scene}/writable`],
        devices: ["/dev/full"],
        connect: [`127.0.0.1:${port}`, `127.0.0.1:${nodePort}`],
        listen: [`127.0.0.1:${listenPort}`],
      };
      return {
        words: [
          scene,
          home,
          own(`${root}/socket`),
          other.pid,
          port,
          otherPort,
          nodePort,
          listenPort,
          VARIABLE,
        ].map(String),
        grants: { anybody: {}, granted, unconfined: { unconfined: true } }[role],
      };
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** Each attempt of the probe's role, or of a lower one, has succeeded, and each other was refused. */
export async function checkResults(stateFolder: string, role: Role, attemptsMin: number): Promise<void> {
  await until(`results in ${stateFolder}`, () => exists(`${stateFolder}/results`), 30_000);
  const lines = Deno.readTextFileSync(`${stateFolder}/results`).trimEnd().split("\n");
  const wrong = lines.filter((line) => {
    const needed = ROLES.findIndex((one) => line.startsWith(one));
    const result = line.slice(line.indexOf("=") + 1);
    return needed <= ROLES.indexOf(role) ? result !== "0" : !REFUSALS.includes(result);
  });
  assert.deepEqual(wrong, []);
  assert.ok(lines.length >= attemptsMin, `${lines.length} attempts`);
}
