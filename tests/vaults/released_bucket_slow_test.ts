import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { S3 } from "../../services/vaults/bucket/mod.ts";
import { type UsedRelease, withUsedHome } from "../../state/testing/released_homes.ts";
import { lux9 as tryLux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { skipUnless } from "../support/skip.ts";
import { KEYS, S3_SERVER, S3Server } from "./s3_server.ts";
import { BUCKET_RELEASE, GUEST_RELEASE, THIN_RELEASE } from "../released/program.ts";

const BUCKET = "s3://tests/used";

for (const release of [BUCKET_RELEASE, GUEST_RELEASE, THIN_RELEASE] as const) {
  const name = `a volume of ${release} with a cache limit goes on with its bucket`;
  Deno.test(name, { ignore: !skipUnless(name, S3_SERVER) }, () => checkBucket(release));
}

async function checkBucket(release: UsedRelease): Promise<void> {
  await using server = await S3Server.start();
  await withUsedHome(release, server.endpoint, async (folder) => {
    await upload(`${folder}/bucket`, server.endpoint);
    await using node = await TestNode.start({
      home: `${folder}/home`,
      data: "volume",
      env: { HOME: `${folder}/user` },
    });
    const lux9 = (...words: string[]): Promise<string> => ok("--home", node.home, ...words);
    const film = "film\0".repeat(14_000);
    assert.equal(await lux9("cat", "/vol/photos/film"), film);

    await lux9("cp", "/data/later.txt", "/vol/photos/later.txt");
    await lux9("vault", "sync", "photos");
    await lux9("vault", "restore", BUCKET, "--as", "again", "--key", `${folder}/paper-key`);
    assert.equal(await lux9("cat", "/vol/again/film", "/vol/again/later.txt"), `${film}later\n`);

    // The release's bucket opens as a folder, and its disk as a bucket. Both then take changes.
    const key = ["--key", `${folder}/paper-key`];
    const downloaded = `${folder}/bucket`;
    await lux9("vault", "restore", downloaded, "--as", "downloaded", ...key);
    assert.equal(await lux9("cat", "/vol/downloaded/film"), film);
    await lux9("vault", "add", "photos", downloaded);
    assert.doesNotMatch(readdirSync(downloaded, { recursive: true }).join(" "), /\/(state|spare)/);
    assert.match(await lux9("vault", "check", "photos", downloaded, ...key), /can be restored/);
    const s3 = await upload(`${folder}/usb`, server.endpoint);
    assert.match(await lux9("vault", "restore", "data", BUCKET, "--as", "uploaded", ...key), /restored at/);
    // Both commands exit with 1, as the synced folder is not where the release had it.
    const { err } = await tryLux9("--home", node.home, "vault", "add", "data", BUCKET);
    assert.match(err, /If it has moved/);
    assert.doesNotMatch((await s3.list("", new AbortController().signal)).join(" "), /\.head/);
    const checked = await tryLux9("--home", node.home, "vault", "check", "data", BUCKET, ...key);
    assert.match(checked.out, /is intact, but is not the whole backup/);
    assert.match(checked.err, /plans is missing/);
  });
}

async function upload(folder: string, endpoint: string): Promise<S3> {
  const s3 = new S3({ bucket: BUCKET, endpoint, keys: KEYS, writer: "test" });
  for (const key of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const path = `${folder}/${key}`;
    if (Deno.statSync(path).isFile) await s3.put(key, Deno.readFileSync(path), new AbortController().signal);
  }
  return s3;
}
