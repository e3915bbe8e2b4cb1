import assert from "node:assert/strict";
import { auditFiles, AuditLog, verifyChain } from "../../node/audit/mod.ts";
import { fill, outcome, ruledNode, tempFolder } from "./ruled_node.ts";

const ENTRY = { user: "ann", action: "write", path: "/f", effect: "allow", rule: "bits" } as const;
const verify = (text: string, head?: string) => verifyChain(new Blob([text]).stream(), head);
const stored = (folder: string) => auditFiles(folder).map((path) => Deno.readTextFileSync(path)).join("");

async function batch(log: AuditLog, count = 2): Promise<void> {
  for (let i = 0; i < count; i++) log.record(ENTRY);
  await (await log.open()).close();
}

Deno.test("audit: changes, refusals, and the reads that a policy asks for", async () => {
  await using node = await ruledNode("mounts: [{ at: /data, mem: {} }]\naudit: { owner: false }");
  await fill(node.owner, "/data/d/", "/data/d/watched", "/data/d/plain");
  await node.rule(
    { audit: "read", who: "eve", path: "/**/watched" },
    { deny: "remove", who: "eve", path: "/**/plain", reason: "kept" },
  );
  const eve = await node.as("eve");
  const odd = '/data/d/"\n{"batch":\u001b';
  await eve.readFile("/data/d/plain");
  await eve.readFile("/data/d/watched");
  await eve.writeFile(odd, "x");
  await eve.rename(odd, "/data/d/new");
  await outcome(eve.remove("/data/d/plain"));
  await outcome(eve.mkdir("/data/e"));
  const text = await node.text("/log/audit");
  const records = text.trim().split("\n").map((line) => JSON.parse(line)).filter(({ user }) =>
    user === "eve"
  );
  assert.match(text, /"action":"enforce","path":"\/policies\/p.yaml","effect":"allow"/);
  assert.deepEqual(records.map(({ user, effect, action, path }) => `${user} ${effect} ${action} ${path}`), [
    "eve allow read /data/d/watched",
    `eve allow create ${odd}`,
    "eve allow rename /data/d/new",
    "eve deny remove /data/d/plain",
    "eve deny create /data/e",
  ]);
  assert.equal(records[2].from, odd);
  assert.match(records[3].rule, /^kept \(\/policies\/p.yaml:1:/);
  assert.equal((await verify(text)).records, 6);
});

Deno.test("audit: any changed byte, a missing batch and a cut end are found", async () => {
  using folder = tempFolder();
  const log = new AuditLog(folder.path);
  for (let i = 0; i < 3; i++) await batch(log, 1);
  await log.close();
  const text = stored(folder.path);
  const { head } = await verify(text);
  for (let at = 0; at < text.length; at++) {
    await assert.rejects(
      verify(text.slice(0, at) + (text[at] === "7" ? "8" : "7") + text.slice(at + 1)),
      `byte ${at}`,
    );
  }
  const lines = text.split(/(?<=\n)/);
  await assert.rejects(verify(lines.toSpliced(2, 2).join("")), /batch 3 does not follow batch 1/);
  await assert.rejects(verify(lines.slice(0, 4).join(""), head!), /cut or rewritten/);
});

Deno.test("audit: the chain goes on over rotations, restarts and a torn batch", async () => {
  using folder = tempFolder();
  for (let start = 0; start < 3; start++) {
    const log = new AuditLog(folder.path, { fileBytes: 500, files: 3 });
    for (let i = 0; i < 4; i++) await batch(log);
    await log.close();
    if (start === 1) {
      Deno.writeTextFileSync(auditFiles(folder.path).at(-1)!, '{"time":1}\n{"batch":9,', { append: true });
    }
  }
  assert.equal(auditFiles(folder.path).length, 3);
  assert.partialDeepStrictEqual(await verify(stored(folder.path)), { firstBatch: 7, lastBatch: 12, gaps: 1 });
});

Deno.test("audit: records wait while they cannot be written, and what is dropped is counted", async () => {
  using folder = tempFolder();
  const log = new AuditLog(`${folder.path}/later/log`);
  const errors: string[] = [];
  log.troubled.subscribe((code) => errors.push(code));
  for (let i = 0; i < 150; i++) log.record({ ...ENTRY, effect: "deny" });
  for (let i = 0; i < 10; i++) log.record({ ...ENTRY, path: "x".repeat(2 ** 20) });
  await batch(log, 0);
  Deno.mkdirSync(`${folder.path}/later`);
  await log.close();
  assert.deepEqual(errors, ["ENOENT"]);
  assert.match(stored(log.folder).slice(-300), /"lostRecords":52/);
  assert.partialDeepStrictEqual(await verify(stored(log.folder)), { records: 109, gaps: 1 });
});
