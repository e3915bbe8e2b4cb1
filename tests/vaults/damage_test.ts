/** The node finds changed bytes in a vault by itself, says so, and saves what it can. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, renameSync } from "node:fs";
import { isEvicted } from "../../faces/client/files/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { Errno } from "../../os/mod.ts";
import { IS_SHORT, slow } from "../support/form.ts";
import { lux9 } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { startNode } from "./vault_node.ts";

function packsIn(usb: string): string[] {
  return readdirSync(usb, { recursive: true }).map((name) => `${usb}/${name}`)
    .filter((path) => Deno.statSync(path).size > 1e6);
}

function flipBit(path: string): void {
  const bytes = Deno.readFileSync(path);
  bytes[500_000] ^= 1;
  Deno.writeFileSync(path, bytes);
}

/** Moves the clocks of the node in this process on. */
function skip(ms: number): Disposable {
  const date = Date.now;
  const uptime = performance.now.bind(performance);
  Date.now = () => date() + ms;
  performance.now = () => uptime() + ms;
  return { [Symbol.dispose]: () => Object.assign(Date, { now: date }) && delete performance.now };
}

Deno.test("damage to a vault whose contents the node has", async (t) => {
  await using node = await startNode();
  const { on, usb, key, client } = node;
  const row = async () => JSON.parse(await on("vault", "ls", "--json"))[0];
  const untilIncident = (text: RegExp) =>
    until(`${text}`, () => pause(250).then(async () => text.test((await row()).incident?.text)), 30_000);
  await client.writeFile("/data/photo", randomBytes(2_000_000));
  await on("vault", "add", "data", usb, ...key);
  assert.match(await on("status", "--wait"), /backed up.*Not read in full yet/);
  const photo = async () => {
    const name = (await on("ls", "/restore-points")).trim().replace(/\/$/, "");
    return await client.readFile(`/restore-points/${name}/data/latest/photo`);
  };

  await t.step("is none while the disk is unplugged", async () => {
    renameSync(usb, `${usb}-away`);
    await assert.rejects(photo(), { errno: Errno.EIO });
    renameSync(`${usb}-away`, usb);
    assert.equal((await row()).incident, undefined);
  });

  if (IS_SHORT) return;

  await t.step("is marked by a read of a restore point, and its repair is reported", async () => {
    Deno.removeSync(packsIn(usb)[0]);
    await assert.rejects(photo(), { errno: Errno.EIO });
    assert.match((await row()).incident.text, /1 object is missing/);
    await untilIncident(/1 object is missing\. That is repaired now/);
    assert.equal((await photo()).length, 2_000_000);
  });

  await t.step("is found by the scrubber", async () => {
    flipBit(packsIn(usb)[0]);
    const links = `${node.home}/vaults/links`;
    const link = `${links}/${readdirSync(links)[0]}/link.json`;
    await until("the first pass is planned", () => Deno.readTextFileSync(link).includes('"dueMs"'), 30_000);
    using _later = skip(11 * 60_000);
    await untilIncident(/1 object is changed\. That is repaired now/);
    assert.match(await on("vault", "ls"), /Last read in full on \d{4}-\d\d-\d\d/);
  });

  await t.step("is forgotten after a full read that finds none", async () => {
    await on("vault", "sync", "--heal");
    assert.equal((await row()).incident, undefined);
  });
});

slow.test("a bad bit in evicted contents marks the vault, and costs one file", async () => {
  await using node = await startNode();
  const { on, usb, key, client } = node;
  const photos = Array.from({ length: 30 }, (_, i) => [`/data/${i}.jpg`, randomBytes(100_000)] as const);
  for (const [path, bytes] of photos) await client.writeFile(path, bytes);
  await on("vault", "add", "data", usb, ...key);
  await on("volume", "cache", "data", "8MB");
  const [pack] = packsIn(usb);
  await until("the photos have left", async () => {
    await client.writeFile("/data/filler", randomBytes(12_000_000));
    return (await Promise.all(photos.map(([path]) => isEvicted(client, path)))).every(Boolean);
  }, 60_000);
  await on("vault", "sync");
  flipBit(pack);
  const check = async () => {
    const { out } = await lux9("vault", "check", ...key, "--json", "--home", node.home);
    assert.match(out, /lacks the contents of 1 of the files/);
    return /of the files: \/?([\w.]+)/.exec(out)![1];
  };
  const incident = async () => JSON.parse(await on("vault", "ls", "--json"))[0].incident?.text;
  // The last photo is in the same pack, far from the bad bit.
  assert.deepEqual(await client.readFile(photos[29][0]), new Uint8Array(photos[29][1]));
  await until("the vault is marked", async () => /1 object is changed/.test(await incident()));
  const lost = await check();
  await lux9("vault", "sync", "--home", node.home);
  // The repair has copied all other chunks.
  Deno.removeSync(pack);
  assert.equal(await check(), lost);
  for (const [path, bytes] of photos.filter(([path]) => path !== `/data/${lost}`)) {
    assert.deepEqual(await client.readFile(path), new Uint8Array(bytes));
  }
});
