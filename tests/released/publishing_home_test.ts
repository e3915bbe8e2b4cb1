/** The stored mesh of 0d411c899, with today's program on both of its homes. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { withPublishingHome } from "../../state/testing/released_homes.ts";
import { Client } from "../documents/client.ts";
import { mustRun, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { eventually, until } from "../support/slowness.ts";
import { atPlaceAndAddress, besideNode, inNamespacesOf, PLACE, placeMissing } from "./original_place.ts";
import { checkTypes } from "./used_documents.ts";

const WAIT_MS = 60_000;
const NUMBERS = Array.from({ length: 30_000 }, (_, i) => `${i + 1}\n`).join("");
/** An application has kept this id. */
const CARD = "27vEJ2L4dXMSWu1T8z6Xiu4M1FLL";

Deno.test("a new node restores the vault of 0d411c899 with the paper key", () =>
  withPublishingHome(async (folder) => {
    await using node = await TestNode.start({ data: "volume" });
    const restore = ["--home", node.home, "vault", "restore", "data", `${folder}/usb`];
    const key = ["--key", `${folder}/paper-key`];
    await ok(...restore, ...key, "--to", `${folder}/now`);
    checkPlans(`${folder}/now/plans`, { "garden.md": "two\n" });
    await ok(...restore, ...key, "--at", "then", "--to", `${folder}/then`);
    checkPlans(`${folder}/then/plans`, { "garden.md": "one\n", "gone.md": "gone\n" });
  }));

interopTest(
  "the homes of 0d411c899 go on",
  which("ip") ? await placeMissing() : "needs ip",
  (t) => withPublishingHome((folder) => checkHomes(t, folder)),
);

async function checkHomes(t: Deno.TestContext, folder: string): Promise<void> {
  const start = (home: string, before: string[]) =>
    TestNode.start({ home: `${folder}/${home}`, data: "volume", env: { HOME: `${PLACE}/user` }, before });
  await using alpha = await start("home", atPlaceAndAddress(folder));
  await using tree = await Tree.dial(alpha.socket);
  const lux9 = (...words: string[]) => mustRun("nsenter", besideNode(alpha, words));

  await t.step("the volume is whole", async () => {
    assert.equal(await tree.readText("/snap/data/then/plans/gone.md"), "gone\n");
    assert.ok(await tree.readText("/data/plans/numbers") === NUMBERS);
    await lux9("volume", "verify", "data");
  });

  await t.step("the folder exchanges changes both ways, and gets no conflict", async () => {
    await lux9("folder", "scan", `${PLACE}/plans`);
    Deno.writeTextFileSync(`${folder}/plans/garden.md`, "three\n");
    await tree.writeFile("/data/plans/new", "New\n");
    await lux9("folder", "scan", `${PLACE}/plans`);
    assert.equal(await tree.readText("/data/plans/garden.md"), "three\n");
    checkPlans(`${folder}/plans`, { "garden.md": "three\n", new: "New\n" });
  });

  await t.step("kv has its state, and takes a change", async () => {
    assert.equal(await tree.readText("/kv/keys/alice"), "70\n");
    await tree.writeFile("/kv/keys/bob", "5\n");
    assert.match(await tree.readText("/kv/log"), /^1 .*alice\n2 .*alice\n3 .*bob\n$/);
  });

  await t.step("the document keeps its types and its conflict, and merges new edits", () => checkCard(tree));

  await t.step("the member keeps one published translator, and fetches the other", async () => {
    await using beta = await start("beta", inNamespacesOf(alpha));
    await using theirs = await Tree.dial(beta.socket);
    await theirs.writeFile("/data/word", "Word\n");
    assert.equal(await theirs.readText("/x/shout/data/word"), "WORD\n");
    const hushed = () => theirs.readText("/x/hush/data/word").catch((thrown) => `${thrown}`);
    await until("beta runs hush", async () => await hushed() === "word\n", WAIT_MS);
    assert.match(Deno.readTextFileSync(`${folder}/beta/translators/hush/manifest.yaml`), /^clock: fixed$/m);
    await mustRun("nsenter", besideNode(beta, ["lock", "--wait", "60s", "door", "--", "true"]));
  });

  await t.step("the vault takes the changes", async () => {
    await lux9("vault", "sync");
    const vault = ["data", `${PLACE}/usb`, "--key", `${PLACE}/paper-key`];
    await lux9("vault", "restore", ...vault, "--to", `${PLACE}/later`);
    checkPlans(`${folder}/later/plans`, { "garden.md": "three\n", new: "New\n" });
  });
}

async function checkCard(tree: Tree): Promise<void> {
  const read = async () => JSON.parse(await tree.readText("/docs/edit/card.json"));
  const card = await read();
  assert.deepEqual([card.title, card.items, card.seat], ["Trip", ["milk", "tea"], 3]);
  assert.deepEqual(card.$conflicts.map(({ path, value }) => [path, value]), [["/seat", 2]]);

  const client = new Client(CARD);
  client.connectByTree(tree);
  await eventually(() => client.doc.visits !== undefined || client.isUnavailable);
  checkTypes(client, 7);

  await tree.writeFile("/docs/edit/card.json", JSON.stringify({ ...card, $conflicts: [], visits: 8 }));
  client.change((doc) => doc.visits.increment(10));
  await eventually(async () => (await read()).visits === 18 && client.doc.visits.value === 18);
  checkTypes(client, 18);
  assert.deepEqual((await read()).$conflicts, []);
}

/** The folder has exactly `texts` and the files that never changed. */
function checkPlans(folder: string, texts: Record<string, string>): void {
  const all = { ...texts, numbers: NUMBERS, "tools/dig": "echo dig\n" };
  assert.deepEqual(
    new Set(readdirSync(folder, { recursive: true, encoding: "utf8" })),
    new Set([...Object.keys(all), "link", "tools"]),
  );
  for (const [name, text] of Object.entries(all)) {
    assert.ok(Deno.readTextFileSync(`${folder}/${name}`) === text, name);
  }
  assert.equal(Deno.readLinkSync(`${folder}/link`), "garden.md");
  assert.equal(Deno.statSync(`${folder}/tools/dig`).mode! & 0o777, 0o750);
}
