import assert from "node:assert/strict";
import type { BackupFile } from "../backup_file.ts";
import { S3 } from "../bucket/mod.ts";
import { ObjectLocks } from "./object_locks.ts";

const DAY_MS = 86_400_000;
const RULE =
  "<ObjectLockConfiguration><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
const LISTING =
  "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>folder/pack</Key></Contents></ListBucketResult>";

Deno.test("ObjectLocks renews after each third of the period, and reports a refusal until it ends", async () => {
  let nowMs = Date.now();
  let isRefusing = false;
  const ends: number[] = [];
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const headers = { date: new Date(nowMs).toUTCString(), "x-amz-version-id": "1" };
    if (request.method === "GET") {
      return new Response(request.url.includes("object-lock") ? RULE : LISTING, { headers });
    }
    if (!isRefusing) ends.push(Date.parse(/Date>(.*?)</.exec(await request.text())![1]));
    return new Response(null, { headers, status: isRefusing ? 403 : 200 });
  });
  const { signal } = new AbortController();
  const place = { bucket: "s3://backups" };
  const s3 = new S3({
    ...place,
    endpoint: `http://127.0.0.1:${server.addr.port}`,
    keys: { id: "id", secret: "secret" },
    writer: "",
  });
  const file: BackupFile = {
    volume: "data",
    id: "",
    place,
    folder: "folder",
    renewsLocks: true,
    memory: { admitted: [] },
  };
  const save = (changes: object) => Promise.resolve(void Object.assign(file, changes));
  const locks = new ObjectLocks({ client: () => Promise.resolve(s3) }, { file, save }, signal);
  const risks = () =>
    locks.addTo({ volume: "data", vault: place.bucket, state: "current", hasChanges: false }).risks;
  async function updateAfter(days: number): Promise<void> {
    nowMs += days * DAY_MS;
    await s3.list("", signal);
    await locks.keep();
  }
  for (let i = 0; i < 20; i++) {
    await updateAfter(3);
    assert.ok(ends.at(-1)! > nowMs + 20 * DAY_MS);
  }
  assert.equal(ends.length, 5);
  isRefusing = true;
  await updateAfter(3);
  assert.match(risks()![0].text, /not renewed \(403\)/);
  isRefusing = false;
  await locks.keepNow();
  assert.equal(risks(), undefined);
});
