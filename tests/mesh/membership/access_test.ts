/** What a guest and a removed member get, on real nodes in this process. It needs no root, so that every run of CI has it. */
import assert from "node:assert/strict";
import { StoredMembership } from "../../../mesh/runtime/mod.ts";
import { meshStatusOf, orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { LocalNode } from "../../agreed/local_node.ts";
import { inFolder, ok } from "../../support/lux9_command.ts";
import { eventually, until } from "../../support/slowness.ts";

const order = (node: LocalNode, line: string) => orderMesh(node.tree, line.split(" "));
const reads = (node: LocalNode, path: string) => node.text(path).then(() => true, () => false);

/** Makes the nodes of this process disregard their own removal. Otherwise they would stop asking, and no refusal would be tested. */
function disregardRemoval(): Disposable {
  const { prototype } = StoredMembership;
  const real = Object.getOwnPropertyDescriptor(prototype, "self")!;
  Object.defineProperty(prototype, "self", {
    get() {
      const self = real.get!.call(this);
      return self && { ...self, removed: undefined };
    },
  });
  return { [Symbol.dispose]: () => void Object.defineProperty(prototype, "self", real) };
}

Deno.test("a mesh keeps its files from those who may not have them", (t) =>
  inFolder(async (folder) => {
    await using alpha = await new LocalNode(`${folder}/alpha`).start();
    await using beta = await new LocalNode(`${folder}/beta`).start();
    await using guest = await new LocalNode(`${folder}/guest`).start();
    const invite = async (...terms: string[]) => (await ok("invite", ...terms, "--home", alpha.home)).trim();
    /** Returns when the guest has a change that alpha makes now, so that earlier ones have had their time too. */
    async function reachGuest(name: string): Promise<void> {
      await alpha.tree.writeFile(`/vol/photos/${name}`, name);
      await eventually(() => reads(guest, `/vol/photos/${name}`));
    }
    await ok("mesh", "init", "lab", "--name", "alpha", "--home", alpha.home);
    for (const volume of ["photos", "diary"]) {
      await alpha.tree.writeFile("/ctl", `volume create ${volume}\n`);
      await order(alpha, `share ${volume}`);
    }
    await order(beta, `join ${await invite()} beta`);
    await order(guest, `join ${await invite("--only", "photos")} guest`);
    await order(beta, "subscribe diary");
    await order(guest, "subscribe photos");
    await order(alpha, "allow beta /data");
    const secrets = ["/vol/diary/secret", "/agreed/secret", "/n/alpha/data/secret"];
    for (const path of secrets) await alpha.tree.writeFile(path.replace("/n/alpha", ""), "secret");
    for (const path of secrets) await eventually(() => reads(beta, path));

    await t.step("a guest gets its volume, and nothing else", async () => {
      await reachGuest("first");
      await assert.rejects(order(guest, "subscribe diary"), /guest/);
      await assert.rejects(order(alpha, "allow guest /data"), /guest/);
      for (const path of secrets) assert.equal(await reads(guest, path), false, `The guest reads ${path}`);
    });

    await t.step("a removed member is cut off, and gets no later change", async () => {
      using _disregarded = disregardRemoval();
      await order(alpha, "revoke beta");
      const later = ["/vol/diary/later", "/agreed/later"];
      for (const path of later) await alpha.tree.writeFile(path, "later");
      await reachGuest("second");
      for (const path of later) assert.equal(await reads(beta, path), false, `beta reads ${path}`);
      await until("alpha has cut beta off", async () => {
        const { members } = await meshStatusOf(beta.tree);
        return members.some(({ name, way }) => name === "alpha" && way === "away");
      }, 10_000);
    });
  }));
