/** Servers try each thing that they were not granted. The same attempts succeed where they are granted, or unconfined. */
import assert from "node:assert/strict";
import { startConfined } from "../../lib/supervisor/confine/mod.ts";
import { TestNode } from "../support/node.ts";
import { asUser, ROOT, UNPRIVILEGED } from "../support/privileges.ts";
import { skipUnless } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { CC, checkResults, ROLES, setScene, VARIABLE } from "./scene.ts";

const ATTEMPTS = { native: 85, module: 40 };
const USER = 1000;

for (const who of ["root", "a user"]) {
  const name = `servers of a node that runs as ${who} can do what they were granted, and nothing else`;
  const isOther = who === "a user" && Deno.uid() === 0;
  const needs = [CC, ...who === "root" ? [ROOT] : isOther ? [UNPRIVILEGED] : []];
  Deno.test(name, { ignore: !needs.every((ability) => skipUnless(name, ability)) }, async (t) => {
    await using scene = await setScene(isOther ? USER : Deno.uid()!);
    const servers = Object.fromEntries(ROLES.flatMap((role) => {
      const native = scene.cast(role);
      const module = scene.cast(role);
      return [
        [`native-${role}`, { exec: [scene.native, ...native.words], grants: native.grants }],
        [`module-${role}`, { module: scene.module, options: { words: module.words }, grants: module.grants }],
      ];
    }));
    await using node = await TestNode.start({
      home: scene.home,
      yaml: JSON.stringify({ servers }),
      listen: [`tcp!127.0.0.1!${scene.nodePort}`],
      // Descriptor 9 is one that the node inherits, and that is not closed on exec.
      before: [...isOther ? asUser(USER) : [], "sh", "-c", 'exec "$@" 9</dev/null', "sh"],
      env: { [VARIABLE]: "1" },
    });
    const proc = (server: string, file: string) =>
      node.asOwner((client) => client.get(client.root, "proc", server, file));
    for (const role of ROLES) {
      for (const kind of ["native", "module"] as const) {
        await t.step(`${kind}, ${role}`, async () => {
          const server = `${kind}-${role}`;
          await checkResults(`${scene.home}/servers/${server}/state`, role, ATTEMPTS[kind]).catch(
            async (thrown) => {
              throw new Error(await proc(server, "log"), { cause: thrown });
            },
          );
          await until(server, async () => JSON.parse(await proc(server, "status.json")).state === "running");
          const { fences } = JSON.parse(await proc(server, "fences.json"));
          for (const fence of ["files", "attributes", "sockets", "children", "signals"]) {
            assert.equal(fences[fence].holds, role === "unconfined" ? "no" : "yes", fence);
          }
          if (role === "unconfined") return;
          const { pid } = JSON.parse(await proc(server, "status.json"));
          const status = Deno.readTextFileSync(`/proc/${pid}/status`);
          const keepsSome = who === "root" && role === "granted";
          assert.match(status, keepsSome ? /^CapPrm:\s+0+da$/m : /^CapPrm:\s+0+$/m);
          assert.match(
            await proc(server, "fences"),
            keepsSome ? /^privileges +partly/m : /^privileges +yes/m,
          );
        });
      }
    }
  });
}

const older = "seccomp makes up for what older versions of Landlock lack";
Deno.test(older, { ignore: !skipUnless(older, CC) }, async (t) => {
  await using scene = await setScene(Deno.uid()!);
  for (const landlockAbiMax of [1, 2, 3]) {
    await t.step(`ABI ${landlockAbiMax}`, async () => {
      const { words } = scene.cast("anybody");
      const stateFolder = `${words[0]}/state`;
      Deno.mkdirSync(stateFolder);
      Deno.writeTextFileSync(`${scene.home}/lux9.yaml`, "");
      const command = [scene.native, ...words];
      const probe = await startConfined({
        name: "probe",
        command,
        descriptors: {},
        stateFolder,
        home: scene.home,
        landlockAbiMax,
      });
      assert.equal(await probe.exited, "exited with code 0");
      await checkResults(stateFolder, "anybody", ATTEMPTS.native);
      assert.deepEqual(probe.fences.fences.signals.by, ["seccomp"]);
    });
  }
});
