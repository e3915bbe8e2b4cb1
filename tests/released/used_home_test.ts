import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { largeText, withUsedHome } from "../../state/testing/released_homes.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { BUCKET_RELEASE, GUEST_RELEASE, THIN_RELEASE, VAULT_RELEASE } from "./program.ts";
import { checkUsedBackup } from "./used_backup.ts";
import { checkUsedDocuments } from "./used_documents.ts";
import { checkUsedTranslators } from "./used_translators.ts";

const NUMBERS = Array.from({ length: 30_000 }, (_, i) => `${i + 1}\n`).join("");

for (const release of [VAULT_RELEASE, BUCKET_RELEASE, GUEST_RELEASE, THIN_RELEASE] as const) {
  Deno.test(`the data of ${release} opens whole`, (t) =>
    withUsedHome(release, `http://127.0.0.1:${freePort()}`, (folder) => checkUsedHome(t, release, folder)));
}

async function checkUsedHome(t: Deno.TestContext, release: string, folder: string): Promise<void> {
  await t.step("a new node restores its vault with the paper key", async (step) => {
    await using node = await TestNode.start({ data: "volume" });
    const lux9 = (...words: string[]) => ok("--home", node.home, ...words);
    await lux9("vault", "restore", `${folder}/usb`, "--as", "again", "--key", `${folder}/paper-key`);
    const files = ["later.txt", "plans/garden.md", "plans/numbers"].map((name) => `/vol/again/${name}`);
    assert.equal(await lux9("cat", ...files), `later\ntwo\n${NUMBERS}`);
    if (release === THIN_RELEASE) await checkUsedBackup(step, node, folder);
  });

  await using node = await TestNode.start({
    home: `${folder}/home`,
    data: "volume",
    env: { HOME: `${folder}/user` },
  });
  const lux9 = (...words: string[]) => ok("--home", node.home, ...words);

  await t.step("kv, the queue and the registry's server have their state", async () => {
    const files = ["/kv/keys/alice", "/queue/jobs/drain", "/hello/greeting"];
    assert.equal(await lux9("cat", ...files), "70\nurgent\nfirst\nhello\n");
    assert.match(await lux9("cat", "/kv/log"), /^1 .*alice\n2 .*alice\n$/);
  });

  await t.step("the volumes keep their files while the folder's and the vault's disk is away", async () => {
    assert.match(await lux9("folder", "ls"), /\/srv\/used\/plans .*missing/);
    assert.match(await lux9("vault", "ls"), /data +\/srv\/used\/usb/);
    const files = [
      "/snap/data/then/plans/gone.md",
      "/vol/dotfiles/.bashrc",
      "/agreed/role",
      "/data/plans/numbers",
    ];
    assert.equal(await lux9("cat", ...files), `gone\nalias l=ls\nleader\n${NUMBERS}`);
    await lux9("volume", "verify", "data");
    await lux9("audit", "verify");
  });

  if (release === VAULT_RELEASE) return;
  await t.step("a volume keeps its cache limit and its pinned file while its bucket is away", async () => {
    const { vault, bytesMax, pins } = JSON.parse(await lux9("volume", "cache", "photos", "--json"));
    assert.deepEqual(
      { vault, bytesMax, pins },
      { vault: "s3://tests/used", bytesMax: 8_000_000, pins: ["/cover"] },
    );
    assert.equal(await lux9("cat", "/vol/photos/cover"), "".padEnd(1000, "cover\n"));
  });

  if (release === BUCKET_RELEASE) return;
  await t.step("a restore point of its vault has the files of that time", async () => {
    const how = ["--key", `${folder}/paper-key`, "--at", "then", "--to", `${folder}/then`];
    await lux9("vault", "restore", "data", `${folder}/usb`, ...how);
    const texts = ["garden.md", "gone.md"].map((name) =>
      Deno.readTextFileSync(`${folder}/then/plans/${name}`)
    );
    assert.deepEqual(texts, ["one\n", "gone\n"]);
  });

  await t.step("its guest is still limited to one volume", async () => {
    assert.match(await lux9("mesh", "status"), /^visitor +guest of trip /m);
  });

  if (release === GUEST_RELEASE) return;
  await using tree = await Tree.dial(node.socket);
  await t.step(
    "a thin volume keeps its names, small files and history while its folder is away",
    async () => {
      assert.equal((await tree.stat("/vol/films/sea")).size, largeText("sea").length);
      assert.equal(await tree.readText("/vol/films/note"), "small\n");
      assert.ok(await lux9("cat", "/vol/films/sky@2") === largeText("dawn"));
    },
  );
  await checkUsedDocuments(t, tree);
  await checkUsedTranslators(t, tree);
}
