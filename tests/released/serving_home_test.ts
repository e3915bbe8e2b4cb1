/** The stored mesh of 9dcc34f33, with today's program on each of its three homes. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { withServingHome } from "../../state/testing/released_homes.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";
import { atPlaceAndAddress, besideNode, inNamespacesOf, PLACE, placeMissing } from "./original_place.ts";

const WAIT_MS = 60_000;

interopTest(
  "the homes of 9dcc34f33 go on",
  which("ip") ? await placeMissing() : "needs ip",
  (t) => withServingHome((folder) => checkHomes(t, folder)),
);

async function checkHomes(t: Deno.TestContext, folder: string): Promise<void> {
  const start = (home: string, before: string[]) =>
    TestNode.start({ home: `${folder}/${home}`, data: "volume", env: { HOME: `${PLACE}/user` }, before });
  await using alpha = await start("home", atPlaceAndAddress(folder));
  const besideAlpha = inNamespacesOf(alpha);
  await using tree = await Tree.dial(alpha.socket);
  const lux9 = (...words: string[]) => mustRun("nsenter", besideNode(alpha, words));

  await t.step("the volumes are whole", async () => {
    const files = ["/snap/data/then/report", "/data/report", "/vol/trip/route", "/vol/trip/packing"];
    assert.equal(await lux9("cat", ...files), "draft\nfinal\nOslo\nsocks\n");
    for (const volume of ["data", "trip"]) await lux9("volume", "verify", volume);
  });

  await t.step("the built script computes a new file", async () => {
    await tree.writeFile("/data/new", "later\n");
    assert.equal(await tree.readText("/x/shout/data/new"), "LATER\n");
  });

  await t.step("the document takes an edit", async () => {
    const todo = JSON.parse(await tree.readText("/docs/edit/todo.json"));
    await tree.writeFile("/docs/edit/todo.json", JSON.stringify({ ...todo, items: [...todo.items, "tea"] }));
    assert.deepEqual(JSON.parse(await tree.readText("/docs/todo.json")), { items: ["milk", "tea"] });
  });

  await t.step("the vault takes a change, and restores both the old and the new state", async () => {
    const vault = ["data", `${PLACE}/usb`, "--key", `${PLACE}/paper-key`];
    await lux9("vault", "sync");
    await lux9("vault", "check", ...vault);
    await lux9("vault", "restore", ...vault, "--at", "then", "--to", `${PLACE}/then`);
    await lux9("vault", "restore", ...vault, "--to", `${PLACE}/now`);
    const files = ["then/report", "now/report", "now/new"];
    const texts = files.map((path) => Deno.readTextFileSync(`${folder}/${path}`));
    assert.deepEqual(texts, ["draft\n", "final\n", "later\n"]);
  });

  await t.step("the member reads the exported folder, and can neither change it nor read more", async () => {
    await using beta = await start("beta", besideAlpha);
    const tried = (...words: string[]) => run("nsenter", besideNode(beta, words));
    const isRead = async () => (await tried("cat", "/n/alpha/site/index.txt")).stdout === "welcome\n";
    await until("beta reads the folder", isRead, WAIT_MS);
    assert.match((await tried("rm", "/n/alpha/site/index.txt")).stderr, /exported for reading only/);
    assert.match((await tried("cat", "/n/alpha/data/report")).stderr, /Permission denied|No such file/);
  });

  await t.step("the guest exchanges changes of its volume, and is still limited to it", async () => {
    await using visitor = await start("visitor", besideAlpha);
    await using theirs = await Tree.dial(visitor.socket);
    await theirs.writeFile("/vol/trip/packing", "boots\n");
    await tree.writeFile("/vol/trip/route", "Bergen\n");
    await until(
      "both have both changes",
      async () =>
        await tree.readText("/vol/trip/packing") === "boots\n" &&
        await theirs.readText("/vol/trip/route") === "Bergen\n",
      WAIT_MS,
    );
    assert.match(await lux9("mesh", "status"), /^visitor +guest of trip /m);
    await assert.rejects(theirs.readText("/n/alpha/site/index.txt"));
  });
}
